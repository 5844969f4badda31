# Expectations are the output of promtool 2.42. `timeline` is the expected state of an alert at
# every evaluation: 0 inactive, 1 pending, 2 firing.
rule_files: [functions.rules.yml]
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
      - series: up{instance="kafka-1:9404"}
        values: 1x7 0x9 1x3 0 0 1x16
      - series: up{instance="kafka-2:9404"}
        values: 1x13 stale _x9 1x3 0x11
      - series: skew{host="a"}
        values: -4.5+0.25x40
      - series: wait_bucket{le="0.1"}
        values: 0+50x15 755+5x24
      - series: wait_bucket{le="0.5"}
        values: 0+90x15 1380+30x24
      - series: wait_bucket{le="2"}
        values: 0+99x15 1582+97x12 2800+40x11
      - series: wait_bucket{le="+Inf"}
        values: 0+100x40
      - series: renewed{cert="a"}
        values: 1706655000+1234567x40
      - series: heartbeat{job="relay"}
        values: 1x5
      - series: timeline{alertname="Abs",host="a"}
        values: 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Ceil",host="a"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Floor",host="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Round",host="a"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Sign",host="a"}
        values: 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Sqrt",host="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Exp",host="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Ln",host="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Log2",host="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Log10",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Clamp",host="a"}
        values: 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="ClampMin",host="a"}
        values: 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="ClampMax",host="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Absent",instance="kafka-2:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="AbsentAfterLookback"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Histogram"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Replace",broker="b1",instance="kafka-1:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Replace",broker="b2",instance="kafka-2:9404"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Join",id="orders-0",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Join",id="orders-1",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Sort",partition="0",topic="audit"}
        values: 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Sort",partition="0",topic="orders"}
        values: 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Sort",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="SortDescending",partition="0",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="SortDescending",partition="1",topic="orders"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Scalar"}
        values: 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 2 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
      - series: timeline{alertname="Time"}
        values: 2 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 2
      - series: timeline{alertname="Timestamp",job="relay"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Minute"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Hour",cert="a"}
        values: 2 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 2 _ 0 _ 0 _ 2 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 2 _ 0
      - series: timeline{alertname="DayOfWeek",cert="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2
      - series: timeline{alertname="DayOfMonth",cert="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="DayOfYear",cert="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="DaysInMonth",cert="a"}
        values: 0 _ 2 _ 0 _ 2 _ 0 _ 2 _ 0 _ 0 _ 2 _ 0 _ 2 _ 0 _ 0 _ 2 _ 0 _ 2 _ 0 _ 0 _ 2 _ 0 _ 0
      - series: timeline{alertname="Month",cert="a"}
        values: 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0
      - series: timeline{alertname="Year",cert="a"}
        values: 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 0 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2 _ 2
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
          - { labels: '{}', value: 187 }
    alert_rule_test:
      - alertname: Abs
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "4.5" } }
      - alertname: Abs
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "5.5" } }
      - alertname: Ceil
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-2" } }
      - alertname: Ceil
        eval_time: 150s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-2" } }
      - alertname: Floor
        eval_time: 150s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-2" } }
      - alertname: Floor
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-2" } }
      - alertname: Round
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-2" } }
      - alertname: Round
        eval_time: 390s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "2" } }
      - alertname: Sign
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-1" } }
      - alertname: Sign
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "0" } }
      - alertname: Sqrt
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "0" } }
      - alertname: Sqrt
        eval_time: 390s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "1.4142135623730951" } }
      - alertname: Exp
        eval_time: 450s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "20.086" } }
      - alertname: Exp
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "244.692" } }
      - alertname: Ln
        eval_time: 270s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-Inf" } }
      - alertname: Ln
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "0.405" } }
      - alertname: Log2
        eval_time: 510s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "2" } }
      - alertname: Log2
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "2.459" } }
      - alertname: Log10
        eval_time: 150s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "2.114" } }
      - alertname: Log10
        eval_time: 300s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "2.121" } }
      - alertname: Clamp
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-2" } }
      - alertname: Clamp
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "3" } }
      - alertname: ClampMin
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-1" } }
      - alertname: ClampMin
        eval_time: 210s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "-1" } }
      - alertname: ClampMax
        eval_time: 420s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "2.5" } }
      - alertname: ClampMax
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { host: "a" }, exp_annotations: { value: "2.5" } }
      - alertname: Absent
        eval_time: 210s
        exp_alerts:
          - { exp_labels: { instance: "kafka-2:9404" }, exp_annotations: { value: "1" } }
      - alertname: Absent
        eval_time: 330s
        exp_alerts:
          - { exp_labels: { instance: "kafka-2:9404" }, exp_annotations: { value: "1" } }
      - alertname: AbsentAfterLookback
        eval_time: 390s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "1" } }
      - alertname: AbsentAfterLookback
        eval_time: 600s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "1" } }
      - alertname: Histogram
        eval_time: 240s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "1.4574468085106385" } }
      - alertname: Histogram
        eval_time: 600s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "2" } }
      - alertname: Replace
        eval_time: 120s
        exp_alerts:
          - { exp_labels: { broker: "b1", instance: "kafka-1:9404" }, exp_annotations: { value: "0" } }
      - alertname: Replace
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { broker: "b2", instance: "kafka-2:9404" }, exp_annotations: { value: "0" } }
      - alertname: Join
        eval_time: 210s
        exp_alerts:
          - { exp_labels: { id: "orders-0", partition: "0", topic: "orders" }, exp_annotations: { value: "182" } }
      - alertname: Join
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { id: "orders-1", partition: "1", topic: "orders" }, exp_annotations: { value: "171" } }
      - alertname: Sort
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "0" } }
      - alertname: Sort
        eval_time: 450s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "3" } }
      - alertname: SortDescending
        eval_time: 210s
        exp_alerts:
          - { exp_labels: { partition: "0", topic: "orders" }, exp_annotations: { value: "182" } }
      - alertname: SortDescending
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { partition: "1", topic: "orders" }, exp_annotations: { value: "171" } }
      - alertname: Scalar
        eval_time: 120s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "0" } }
      - alertname: Scalar
        eval_time: 600s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "0" } }
      - alertname: Time
        eval_time: 0s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "0" } }
      - alertname: Time
        eval_time: 600s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "0" } }
      - alertname: Timestamp
        eval_time: 180s
        exp_alerts:
          - { exp_labels: { job: "relay" }, exp_annotations: { value: "105" } }
      - alertname: Timestamp
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { job: "relay" }, exp_annotations: { value: "285" } }
      - alertname: Minute
        eval_time: 180s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "3" } }
      - alertname: Minute
        eval_time: 210s
        exp_alerts:
          - { exp_labels: {}, exp_annotations: { value: "3" } }
      - alertname: Hour
        eval_time: 0s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "22" } }
      - alertname: Hour
        eval_time: 570s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "22" } }
      - alertname: DayOfWeek
        eval_time: 240s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "0" } }
      - alertname: DayOfWeek
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "0" } }
      - alertname: DayOfMonth
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "7" } }
      - alertname: DayOfMonth
        eval_time: 480s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "2" } }
      - alertname: DayOfYear
        eval_time: 300s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "316" } }
      - alertname: DayOfYear
        eval_time: 330s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "345" } }
      - alertname: DaysInMonth
        eval_time: 30s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "29" } }
      - alertname: DaysInMonth
        eval_time: 540s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "30" } }
      - alertname: Month
        eval_time: 30s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "2" } }
      - alertname: Month
        eval_time: 390s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "2" } }
      - alertname: Year
        eval_time: 360s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "2025" } }
      - alertname: Year
        eval_time: 600s
        exp_alerts:
          - { exp_labels: { cert: "a" }, exp_annotations: { value: "2025" } }
