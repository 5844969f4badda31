# Expectations are the output of promtool 2.42. `timeline` is the expected state of an alert at
# every evaluation: 0 inactive, 1 pending, 2 firing.
rule_files: [ranges.rules.yml]
evaluation_interval: 30s
tests:
  - interval: 15s
    input_series:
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
      - series: heartbeat{job="relay"}
        values: 1x4
      - series: timeline{alertname="Rate",client="a"}
        values: 0 _ 0 _ 0 _ 0 _ 1 _ 2 _ 0 _ 1 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Rate",client="b"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="RateOfNewSeries",client="b"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="RateWithOffset",client="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="RateWithOffset",client="b"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Increase",client="a"}
        values: 0 _ 1 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 2 _ 2 _ 0 _ 1 _ 1
      - series: timeline{alertname="Increase",client="b"}
        values: 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="InstantRate",client="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="InstantRate",client="b"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Resets",client="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Changes",client="a"}
        values: 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Changes",client="b"}
        values: 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Delta",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Delta",partition="0",topic="orders"}
        values: 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="InstantDelta",partition="0",topic="audit"}
        values: 0 _ 2 _ 2 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Deriv",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 1 _ 1 _ 0 _ 0 _ 0 _ 0 _ 1 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Deriv",partition="0",topic="orders"}
        values: 0 _ 1 _ 1 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Deriv",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 1 _ 1 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Predict",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Predict",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Predict",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="SumOverTime",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="AvgOverTime",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="AvgOverTime",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="MinOverTime",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="MaxOverTime",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="CountOverTime",client="a"}
        values: 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="CountOverTime",client="b"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="PresentOverTime",job="relay"}
        values: 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="LastOverTime",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="StdvarOverTime",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="StddevOverTime",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="QuantileOverTime",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="AbsentOverTime",job="relay"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Subquery",client="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Subquery",client="b"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0
      - series: timeline{alertname="SubqueryWithOffset"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="SubqueryWithDefaultStep"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0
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
          - { labels: '{}', value: 17 }
      - expr: count_over_time((ALERTS{alertstate="firing"} unless ignoring (alertstate) timeline == 2)[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: count_over_time((timeline == 2 unless ignoring (alertstate) ALERTS{alertstate="firing"})[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: sum(count_over_time(ALERTS{alertstate="firing"}[601s]))
        eval_time: 600s
        exp_samples:
          - { labels: '{}', value: 196 }
    alert_rule_test:
      - alertname: Rate
        eval_time: 150s
        exp_alerts:
          - { exp_labels: { client: "a" }, exp_annotations: { value: "2" } }
      - alertname: Rate
        eval_time: 480s
        exp_alerts:
          - { exp_labels: { client: "b" }, exp_annotations: { value: "2.2166666666666663" } }
      - alertname: RateOfNewSeries
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { client: "b" }, exp_annotations: { value: "0.058139534883720936" } }
      - alertname: RateOfNewSeries
        eval_time: 240s
        exp_alerts:
          - { exp_labels: { client: "b" }, exp_annotations: { value: "0.20930232558139536" } }
      - alertname: RateWithOffset
        eval_time: 300s
        exp_alerts:
          - { exp_labels: { client: "a" }, exp_annotations: { value: "2.9999999999999996" } }
      - alertname: RateWithOffset
        eval_time: 480s
        exp_alerts:
          - { exp_labels: { client: "b" }, exp_annotations: { value: "4.666666666666666" } }
      - alertname: Increase
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { client: "b" }, exp_annotations: { value: "45.5" } }
      - alertname: Increase
        eval_time: 510s
        exp_alerts:
          - { exp_labels: { client: "a" }, exp_annotations: { value: "82.68333333333334" } }
      - alertname: InstantRate
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { client: "b" }, exp_annotations: { value: "0.4666666666666667" } }
      - alertname: InstantRate
        eval_time: 420s
        exp_alerts:
          - { exp_labels: { client: "a" }, exp_annotations: { value: "0" } }
      - alertname: Resets
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { client: "a" }, exp_annotations: { value: "1" } }
      - alertname: Resets
        eval_time: 240s
        exp_alerts:
          - { exp_labels: { client: "a" }, exp_annotations: { value: "1" } }
      - alertname: Changes
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { client: "a" }, exp_annotations: { value: "0" } }
      - alertname: Changes
        eval_time: 480s
        exp_alerts:
          - { exp_labels: { client: "b" }, exp_annotations: { value: "0" } }
      - alertname: Delta
        eval_time: 60s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "60.66666666666667" } }
      - alertname: Delta
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "62.12500000000001" } }
      - alertname: InstantDelta
        eval_time: 30s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "-5" } }
      - alertname: InstantDelta
        eval_time: 150s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "-73" } }
      - alertname: Deriv
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "0.8666666666666667" } }
      - alertname: Deriv
        eval_time: 420s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "0.6166666666666667" } }
      - alertname: Predict
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "338" } }
      - alertname: Predict
        eval_time: 450s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "411.5" } }
      - alertname: SumOverTime
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "362" } }
      - alertname: SumOverTime
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "386.25" } }
      - alertname: AvgOverTime
        eval_time: 210s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "143" } }
      - alertname: AvgOverTime
        eval_time: 420s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "161.75" } }
      - alertname: MinOverTime
        eval_time: 330s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "62.25" } }
      - alertname: MinOverTime
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "75.75" } }
      - alertname: MaxOverTime
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "95" } }
      - alertname: MaxOverTime
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "99" } }
      - alertname: CountOverTime
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { client: "a" }, exp_annotations: { value: "1" } }
      - alertname: CountOverTime
        eval_time: 480s
        exp_alerts:
          - { exp_labels: { client: "b" }, exp_annotations: { value: "1" } }
      - alertname: PresentOverTime
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { job: "relay" }, exp_annotations: { value: "1" } }
      - alertname: PresentOverTime
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { job: "relay" }, exp_annotations: { value: "1" } }
      - alertname: LastOverTime
        eval_time: 330s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "152.5" } }
      - alertname: LastOverTime
        eval_time: 390s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "171" } }
      - alertname: StdvarOverTime
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "1469.7142857142858" } }
      - alertname: StdvarOverTime
        eval_time: 240s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "1265.6728395061727" } }
      - alertname: StddevOverTime
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "41.64900959206593" } }
      - alertname: StddevOverTime
        eval_time: 240s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "25.900000000000002" } }
      - alertname: QuantileOverTime
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "92" } }
      - alertname: QuantileOverTime
        eval_time: 210s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "95.80000000000001" } }
      - alertname: AbsentOverTime
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { job: "relay" }, exp_annotations: { value: "1" } }
      - alertname: AbsentOverTime
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { job: "relay" }, exp_annotations: { value: "1" } }
      - alertname: Subquery
        eval_time: 240s
        exp_alerts:
          - { exp_labels: { client: "a" }, exp_annotations: { value: "3" } }
      - alertname: Subquery
        eval_time: 540s
        exp_alerts:
          - { exp_labels: { client: "b" }, exp_annotations: { value: "4.666666666666667" } }
      - alertname: SubqueryWithOffset
        eval_time: 300s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "285.875" } }
      - alertname: SubqueryWithOffset
        eval_time: 450s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "312.25" } }
      - alertname: SubqueryWithDefaultStep
        eval_time: 270s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "541.475" } }
      - alertname: SubqueryWithDefaultStep
        eval_time: 540s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "520.3" } }
