# Expectations are the output of promtool 2.42. `timeline` is the expected state of an alert at
# every evaluation: 0 inactive, 1 pending, 2 firing.
rule_files: [alerts.rules.yml]
evaluation_interval: 30s
tests:
  - interval: 15s
    input_series:
      - series: up{instance="kafka-1:9404"}
        values: 1x7 0x9 1x3 0 0 1x16
      - series: up{instance="kafka-2:9404"}
        values: 1x13 stale _x9 1x3 0x11
      - series: sent_total{client="a"}
        values: 3+30x11 7+45x9 412x7 450+11x10
      - series: sent_total{client="b"}
        values: _x6 100+7x8 _ _ 190+70x11 stale
      - series: lag{topic="orders",partition="0"}
        values: 0+13x15 200-17x11 5x12
      - series: lag{topic="orders",partition="1"}
        values: 40x9 41.5+9.25x14 stale _x4 3+2x10
      - series: lag{topic="audit",partition="0"}
        values: 7 9 4 11 8 90 95 70 99 85 12 6 13 2 9 60+0.75x25
      - series: number{n="0"}
        values: 0 _ _ _ _ stale
      - series: number{n="1"}
        values: 0.00004321 _ _ _ _ stale
      - series: number{n="2"}
        values: 0.25 _ _ _ _ stale
      - series: number{n="3"}
        values: -2.5 _ _ _ _ stale
      - series: number{n="4"}
        values: 59.9996 _ _ _ _ stale
      - series: number{n="5"}
        values: -3725 _ _ _ _ stale
      - series: number{n="6"}
        values: 999960 _ _ _ _ stale
      - series: number{n="7"}
        values: 1234567.8 _ _ _ _ stale
      - series: number{n="8"}
        values: Inf _ _ _ _ stale
      - series: number{n="9"}
        values: NaN _ _ _ _ stale
      - series: timeline{alertname="Immediate",instance="kafka-1:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Immediate",instance="kafka-2:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="For",instance="kafka-1:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 2 _ 2 _ 2 _ 0 _ 0 _ 1 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="For",instance="kafka-2:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="ForBetweenEvaluations",instance="kafka-1:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 2 _ 2 _ 2 _ 0 _ 0 _ 1 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="ForBetweenEvaluations",instance="kafka-2:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="KeepFiring",instance="kafka-1:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="KeepFiring",instance="kafka-2:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="KeepFiringBridgesAGap",instance="kafka-1:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 1 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="KeepFiringBridgesAGap",instance="kafka-2:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="KeepFiringNotWhilePending",instance="kafka-1:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 1 _ 1 _ 2 _ 2 _ 0 _ 1 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="StaleSeriesResolves",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="FromRecordingRules"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="RecordedSeriesGoesStale",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="RecordedSeriesGoesStale",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="FromAlerts"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="RuleLabels",partition="p0",tier="1",topic="ORDERS"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="RuleLabels",partition="p1",tier="1",topic="ORDERS"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="ValueInLabelRestartsFor",level="high",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="ValueInLabelRestartsFor",level="low",partition="0",topic="orders"}
        values: 0 _ 1 _ 1 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Text",instance="kafka-1:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 1 _ 1 _ 2 _ 0 _ 0 _ 1 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Text",instance="kafka-2:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 1 _ 1 _ 2 _ 2 _ 2
      - series: timeline{alertname="Numbers",n="0"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Numbers",n="1"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Numbers",n="2"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Numbers",n="3"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Numbers",n="4"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Numbers",n="5"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Numbers",n="6"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Numbers",n="7"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Numbers",n="8"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Numbers",n="9"}
        values: 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
    promql_expr_test:
      - expr: count_over_time((ALERTS{alertstate="pending"} unless ignoring (alertstate) timeline == 1)[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: count_over_time((timeline == 1 unless ignoring (alertstate) ALERTS{alertstate="pending"})[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: sum(count_over_time(ALERTS{alertstate="pending"}[601s]))
        eval_time: 600s
        exp_samples:
          - { labels: '{}', value: 33 }
      - expr: count_over_time((ALERTS{alertstate="firing"} unless ignoring (alertstate) timeline == 2)[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: count_over_time((timeline == 2 unless ignoring (alertstate) ALERTS{alertstate="firing"})[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: sum(count_over_time(ALERTS{alertstate="firing"}[601s]))
        eval_time: 600s
        exp_samples:
          - { labels: '{}', value: 121 }
      - expr: client:sent:rate1m
        eval_time: 300s
        exp_samples:
          - { labels: 'client:sent:rate1m{client="a",source="rule"}', value: 3 }
          - { labels: 'client:sent:rate1m{client="b",source="rule"}', value: 4.666666666666667 }
      - expr: client:sent:rate1m
        eval_time: 450s
        exp_samples:
          - { labels: 'client:sent:rate1m{client="a",source="rule"}', value: 0.6333333333333333 }
          - { labels: 'client:sent:rate1m{client="b",source="rule"}', value: 2.945355191256831 }
      - expr: sum_over_time(client:sent:rate1m[601s])
        eval_time: 600s
        exp_samples:
          - { labels: '{client="a",source="rule"}', value: 29.332786885245902 }
          - { labels: '{client="b",source="rule"}', value: 29.993442622950823 }
      - expr: sent:rate1m
        eval_time: 300s
        exp_samples:
          - { labels: 'sent:rate1m', value: 7.666666666666667 }
      - expr: sent:rate1m
        eval_time: 450s
        exp_samples:
          - { labels: 'sent:rate1m', value: 3.5786885245901643 }
      - expr: sum_over_time(sent:rate1m[601s])
        eval_time: 600s
        exp_samples:
          - { labels: '{}', value: 59.326229508196725 }
      - expr: lag:high
        eval_time: 300s
        exp_samples:
          - { labels: 'lag:high{partition="0",topic="orders"}', value: 132 }
          - { labels: 'lag:high{partition="1",topic="orders"}', value: 134 }
      - expr: lag:high
        eval_time: 450s
        exp_samples: []
      - expr: sum_over_time(lag:high[601s])
        eval_time: 600s
        exp_samples:
          - { labels: '{partition="0",topic="orders"}', value: 1070 }
          - { labels: '{partition="1",topic="orders"}', value: 573 }
      - expr: uptime
        eval_time: 300s
        exp_samples:
          - { labels: 'uptime', value: 300 }
      - expr: uptime
        eval_time: 450s
        exp_samples:
          - { labels: 'uptime', value: 450 }
      - expr: sum_over_time(uptime[601s])
        eval_time: 600s
        exp_samples:
          - { labels: '{}', value: 6300 }
    alert_rule_test:
      - alertname: Immediate
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { instance: "kafka-1:9404" }, exp_annotations: { value: "0" } }
      - alertname: Immediate
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { instance: "kafka-2:9404" }, exp_annotations: { value: "0" } }
      - alertname: For
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { instance: "kafka-1:9404" }, exp_annotations: { value: "0" } }
      - alertname: For
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { instance: "kafka-2:9404" }, exp_annotations: { value: "0" } }
      - alertname: ForBetweenEvaluations
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { instance: "kafka-1:9404" }, exp_annotations: { value: "0" } }
      - alertname: ForBetweenEvaluations
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { instance: "kafka-2:9404" }, exp_annotations: { value: "0" } }
      - alertname: KeepFiring
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { instance: "kafka-1:9404" }, exp_annotations: { value: "0" } }
      - alertname: KeepFiring
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { instance: "kafka-2:9404" }, exp_annotations: { value: "0" } }
      - alertname: KeepFiringBridgesAGap
        eval_time: 150s
        exp_alerts:
          - { exp_labels: { instance: "kafka-1:9404" }, exp_annotations: { value: "0" } }
      - alertname: KeepFiringBridgesAGap
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { instance: "kafka-2:9404" }, exp_annotations: { value: "0" } }
      - alertname: KeepFiringNotWhilePending
        eval_time: 240s
        exp_alerts:
          - { exp_labels: { instance: "kafka-1:9404" }, exp_annotations: { value: "0" } }
      - alertname: KeepFiringNotWhilePending
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { instance: "kafka-1:9404" }, exp_annotations: { value: "0" } }
      - alertname: StaleSeriesResolves
        eval_time: 300s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "134" } }
      - alertname: StaleSeriesResolves
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "171" } }
      - alertname: FromRecordingRules
        eval_time: 240s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "3.294535519125683" } }
      - alertname: FromRecordingRules
        eval_time: 450s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "3.5786885245901643" } }
      - alertname: RecordedSeriesGoesStale
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "104" } }
      - alertname: RecordedSeriesGoesStale
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "171" } }
      - alertname: FromAlerts
        eval_time: 180s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "1" } }
      - alertname: FromAlerts
        eval_time: 600s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "1" } }
      - alertname: RuleLabels
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { partition: "p0", tier: "1", topic: "ORDERS" }, exp_annotations: { value: "156" } }
      - alertname: RuleLabels
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { partition: "p1", tier: "1", topic: "ORDERS" }, exp_annotations: { value: "171" } }
      - alertname: ValueInLabelRestartsFor
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { level: "low", partition: "0", topic: "orders" }, exp_annotations: { value: "78" } }
      - alertname: ValueInLabelRestartsFor
        eval_time: 390s
        exp_alerts:
          - { exp_labels: { level: "low", partition: "0", topic: "orders" }, exp_annotations: { value: "30" } }
      - alertname: Text
        eval_time: 240s
        exp_alerts:
          - exp_labels: { instance: "kafka-1:9404" }
            exp_annotations:
              all: "map[__name__:up instance:kafka-1:9404]"
              branches: "b"
              case: "AB ab"
              fields: "kafka-1:9404 kafka-1:9404 0 0"
              index: "Kafka-1 A_b C-D"
              logic: "none 0 true true false true"
              missing: "[]"
              printf: "    a|b    |cd|\"f\"|-07|true|100%"
              replace: "1@kafka"
              trimming: "a b c -3\n"
              variable: "kafka-1"
              with: "kafka-1:9404 0 b"
      - alertname: Numbers
        eval_time: 60s
        exp_alerts:
          - exp_labels: { n: "0" }
            exp_annotations:
              duration: "0s"
              human: "0 0 0%"
              plain: "0"
              printf: "0    +0.00 0.000000e+00 0"
          - exp_labels: { n: "1" }
            exp_annotations:
              duration: "43.21us"
              human: "43.21u 4.321e-05 0.004321%"
              plain: "4.321e-05"
              printf: "0    +0.00 4.321000e-05 4.32e-05"
          - exp_labels: { n: "2" }
            exp_annotations:
              duration: "250ms"
              human: "250m 0.25 25%"
              plain: "0.25"
              printf: "0    +0.25 2.500000e-01 0.25"
          - exp_labels: { n: "3" }
            exp_annotations:
              duration: "-2.5s"
              human: "-2.5 -2.5 -250%"
              plain: "-2.5"
              printf: "-2    -2.50 -2.500000e+00 -2.5"
          - exp_labels: { n: "4" }
            exp_annotations:
              duration: "60s"
              human: "60 60 6000%"
              plain: "59.9996"
              printf: "60   +60.00 5.999960e+01 60"
          - exp_labels: { n: "5" }
            exp_annotations:
              duration: "-1h 2m 5s"
              human: "-3.725k -3.638ki -3.725e+05%"
              plain: "-3725"
              printf: "-3725 -3725.00 -3.725000e+03 -3.72e+03"
          - exp_labels: { n: "6" }
            exp_annotations:
              duration: "11d 13h 46m 0s"
              human: "1000k 976.5ki 1e+08%"
              plain: "999960"
              printf: "999960 +999960.00 9.999600e+05 1e+06"
          - exp_labels: { n: "7" }
            exp_annotations:
              duration: "14d 6h 56m 7s"
              human: "1.235M 1.177Mi 1.235e+08%"
              plain: "1.2345678e+06"
              printf: "1234568 +1234567.80 1.234568e+06 1.23e+06"
          - exp_labels: { n: "8" }
            exp_annotations:
              duration: "+Inf"
              human: "+Inf +Inf +Inf%"
              plain: "+Inf"
              printf: "+Inf     +Inf +Inf +Inf"
          - exp_labels: { n: "9" }
            exp_annotations:
              duration: "NaN"
              human: "NaN NaN NaN%"
              plain: "NaN"
              printf: "NaN     +NaN NaN NaN"
