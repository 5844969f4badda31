# Expectations are the output of promtool 2.42. `timeline` is the expected state of an alert at
# every evaluation: 0 inactive, 1 pending, 2 firing.
rule_files: [operators.rules.yml]
evaluation_interval: 30s
tests:
  - interval: 15s
    input_series:
      - series: lag{topic="orders",partition="0"}
        values: 0+13x15 200-17x11 5x12
      - series: lag{topic="orders",partition="1"}
        values: 40x9 41.5+9.25x14 stale _x4 3+2x10
      - series: lag{topic="audit",partition="0"}
        values: 7 9 4 11 8 90 95 70 99 85 12 6 13 2 9 60+0.75x25
      - series: limit{topic="orders",team="shop"}
        values: 100x40
      - series: limit{topic="audit",team="risk"}
        values: 80x19 65x20
      - series: up{instance="kafka-1:9404"}
        values: 1x7 0x9 1x3 0 0 1x16
      - series: up{instance="kafka-2:9404"}
        values: 1x13 stale _x9 1x3 0x11
      - series: timeline{alertname="Matchers",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="NamePattern",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2
      - series: timeline{alertname="NamePattern",team="risk",topic="audit"}
        values: 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Offset",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Sum",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="SumWithout",topic="audit"}
        values: 2 _ 2 _ 2 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="SumWithout",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Avg"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Min",partition="0"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Min",partition="1"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Max"}
        values: 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Count"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Group",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Group",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Stdvar"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Stddev",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Quantile"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Top",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Top",partition="0",topic="orders"}
        values: 0 _ 0 _ 2 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Top",partition="1",topic="orders"}
        values: 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Bottom",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Bottom",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Bottom",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="CountValues",state="0"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 2 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="CountValues",state="1"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Arithmetic",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Modulo",partition="0",topic="orders"}
        values: 0 _ 2 _ 0 _ 2 _ 0 _ 2 _ 0 _ 2 _ 0 _ 2 _ 0 _ 2 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Power",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="ScalarOnTheLeft",partition="0",topic="audit"}
        values: 2 _ 2 _ 2 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="ScalarOnTheLeft",partition="0",topic="orders"}
        values: 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="ScalarOnTheLeft",partition="1",topic="orders"}
        values: 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Bool"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="ScalarBool"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="OneToOne",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="OneToOne",topic="orders"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Ignoring",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Ignoring",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="GroupLeft",partition="0",team="risk",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="GroupLeft",partition="0",team="shop",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="GroupLeft",partition="1",team="shop",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="GroupRight",partition="0",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="GroupRight",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="GroupRight",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="GroupRightFilter",partition="0",team="risk",topic="audit"}
        values: 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="GroupRightFilter",partition="0",team="shop",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="GroupRightFilter",partition="1",team="shop",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="And",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="And",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Or",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Or",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Or",team="risk",topic="audit"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Unless",team="risk",topic="audit"}
        values: 2 _ 2 _ 2 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Unless",team="shop",topic="orders"}
        values: 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
    promql_expr_test:
      - expr: count_over_time((ALERTS{alertstate="pending"} unless ignoring (alertstate) timeline == 1)[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: count_over_time((timeline == 1 unless ignoring (alertstate) ALERTS{alertstate="pending"})[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: sum(count_over_time(ALERTS{alertstate="pending"}[601s]))
        eval_time: 600s
        exp_samples: []
      - expr: count_over_time((ALERTS{alertstate="firing"} unless ignoring (alertstate) timeline == 2)[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: count_over_time((timeline == 2 unless ignoring (alertstate) ALERTS{alertstate="firing"})[601s:30s])
        eval_time: 600s
        exp_samples: []
      - expr: sum(count_over_time(ALERTS{alertstate="firing"}[601s]))
        eval_time: 600s
        exp_samples:
          - { labels: '{}', value: 361 }
    alert_rule_test:
      - alertname: Matchers
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "156" } }
      - alertname: Matchers
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "166" } }
      - alertname: NamePattern
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { team: "risk", topic: "audit" }, exp_annotations: { value: "80" } }
      - alertname: NamePattern
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "78.75" } }
      - alertname: Offset
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "166" } }
      - alertname: Offset
        eval_time: 450s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "5" } }
      - alertname: Sum
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { topic: "orders" }, exp_annotations: { value: "216" } }
      - alertname: Sum
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { topic: "orders" }, exp_annotations: { value: "235" } }
      - alertname: SumWithout
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { topic: "audit" }, exp_annotations: { value: "7" } }
      - alertname: SumWithout
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { topic: "orders" }, exp_annotations: { value: "28" } }
      - alertname: Avg
        eval_time: 240s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "119.25" } }
      - alertname: Avg
        eval_time: 360s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "100.583" } }
      - alertname: Min
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0" }, exp_annotations: { value: "78" } }
      - alertname: Min
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { partition: "0" }, exp_annotations: { value: "64" } }
          - { exp_labels: { partition: "1" }, exp_annotations: { value: "171" } }
      - alertname: Max
        eval_time: 0s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "40" } }
      - alertname: Max
        eval_time: 600s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "78.75" } }
      - alertname: Count
        eval_time: 390s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "2" } }
      - alertname: Count
        eval_time: 420s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "2" } }
      - alertname: Group
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { topic: "audit" }, exp_annotations: { value: "1" } }
      - alertname: Group
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { topic: "orders" }, exp_annotations: { value: "1" } }
      - alertname: Stdvar
        eval_time: 210s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "5052.389" } }
      - alertname: Stddev
        eval_time: 210s
        exp_alerts:
          - { exp_labels: { topic: "orders" }, exp_annotations: { value: "51.75" } }
      - alertname: Stddev
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { topic: "orders" }, exp_annotations: { value: "53.5" } }
      - alertname: Quantile
        eval_time: 210s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "130.25" } }
      - alertname: Quantile
        eval_time: 300s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "133" } }
      - alertname: Top
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "40" } }
      - alertname: Top
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "78.75" } }
      - alertname: Bottom
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "78" } }
      - alertname: Bottom
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "64" } }
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "171" } }
      - alertname: CountValues
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { state: "0" }, exp_annotations: { value: "1" } }
          - { exp_labels: { state: "1" }, exp_annotations: { value: "1" } }
      - alertname: CountValues
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { state: "0" }, exp_annotations: { value: "1" } }
          - { exp_labels: { state: "1" }, exp_annotations: { value: "1" } }
      - alertname: Arithmetic
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "67.57142857142857" } }
      - alertname: Arithmetic
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "71.85714285714286" } }
      - alertname: Modulo
        eval_time: 30s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "2" } }
      - alertname: Modulo
        eval_time: 390s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "2" } }
      - alertname: Power
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "-24336" } }
      - alertname: Power
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "-27556" } }
      - alertname: ScalarOnTheLeft
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "193" } }
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "200" } }
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "160" } }
      - alertname: ScalarOnTheLeft
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "195" } }
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "177" } }
      - alertname: Bool
        eval_time: 120s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "2" } }
      - alertname: Bool
        eval_time: 330s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "2" } }
      - alertname: ScalarBool
        eval_time: 420s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "1" } }
      - alertname: ScalarBool
        eval_time: 600s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "1" } }
      - alertname: OneToOne
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { topic: "audit" }, exp_annotations: { value: "1.1875" } }
          - { exp_labels: { topic: "orders" }, exp_annotations: { value: "1.18" } }
      - alertname: OneToOne
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { topic: "audit" }, exp_annotations: { value: "1.2115384615384615" } }
      - alertname: Ignoring
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { topic: "audit" }, exp_annotations: { value: "95" } }
      - alertname: Ignoring
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { topic: "audit" }, exp_annotations: { value: "78.75" } }
      - alertname: GroupLeft
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", team: "risk", topic: "audit" }, exp_annotations: { value: "95" } }
      - alertname: GroupLeft
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { partition: "0", team: "risk", topic: "audit" }, exp_annotations: { value: "78.75" } }
      - alertname: GroupRight
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "-15" } }
      - alertname: GroupRight
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "audit" }, exp_annotations: { value: "-13.75" } }
      - alertname: GroupRightFilter
        eval_time: 90s
        exp_alerts:
          - { exp_labels: { partition: "0", team: "risk", topic: "audit" }, exp_annotations: { value: "80" } }
      - alertname: GroupRightFilter
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { partition: "0", team: "risk", topic: "audit" }, exp_annotations: { value: "65" } }
      - alertname: And
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "104" } }
      - alertname: And
        eval_time: 330s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "152.5" } }
      - alertname: Or
        eval_time: 210s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "182" } }
      - alertname: Or
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { team: "risk", topic: "audit" }, exp_annotations: { value: "65" } }
      - alertname: Unless
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { team: "risk", topic: "audit" }, exp_annotations: { value: "80" } }
          - { exp_labels: { team: "shop", topic: "orders" }, exp_annotations: { value: "100" } }
      - alertname: Unless
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { team: "shop", topic: "orders" }, exp_annotations: { value: "100" } }
