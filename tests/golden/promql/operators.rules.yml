# Selectors, aggregations, binary operators and vector matching.
# promtool orders series at random, so results whose last bit depends on the order are rounded.
groups:
  - name: operators
    rules:
      - alert: Matchers
        expr: lag{topic=~"ord.*",partition!~"1|2",team=""} > 150
        annotations: &value { value: "{{ $value }}" }
      - alert: NamePattern
        expr: '{__name__=~"la.|limit",topic!="orders"} > 75'
        annotations: *value
      - alert: Offset
        expr: lag{topic="orders",partition="0"} < lag{topic="orders",partition="0"} offset 1m
        annotations: *value
      - alert: Sum
        expr: sum by (topic) (lag) > 200
        annotations: *value
      - alert: SumWithout
        expr: sum without (partition) (lag) < 30
        annotations: *value
      - alert: Avg
        expr: round(avg(lag), 0.001) > 100
        annotations: *value
      - alert: Min
        expr: min by (partition) (lag) > 60
        annotations: *value
      - alert: Max
        expr: max(lag) < 100
        annotations: *value
      - alert: Count
        expr: count(lag) != 3
        annotations: *value
      - alert: Group
        expr: group by (topic) (lag > 90)
        annotations: *value
      - alert: Stdvar
        expr: round(stdvar(lag), 0.001) > 4000
        annotations: *value
      - alert: Stddev
        expr: stddev by (topic) (lag) > 50
        annotations: *value
      - alert: Quantile
        expr: quantile(0.75, lag) > 130
        annotations: *value
      - alert: Top
        expr: topk(1, lag)
        annotations: *value
      - alert: Bottom
        expr: bottomk by (partition) (1, lag) > 50
        annotations: *value
      - alert: CountValues
        expr: count_values("state", up) == 1
        annotations: *value
      - alert: Arithmetic
        expr: (lag{topic="orders",partition="0"} + 4) * 3 / 7 - 1 >= 60
        annotations: *value
      - alert: Modulo
        expr: lag{topic="orders",partition="0"} % 4 == 2
        annotations: *value
      - alert: Power
        expr: '-lag{topic="orders",partition="0"} ^ 2 <= -20000'
        annotations: *value
      - alert: ScalarOnTheLeft
        expr: 150 < 200 - lag
        annotations: *value
      - alert: Bool
        expr: sum(lag > bool 80) == 2
        annotations: *value
      - alert: ScalarBool
        expr: vector(time() >= bool 420) == 1
        annotations: *value
      - alert: OneToOne
        expr: sum by (topic) (lag) / on (topic) limit > 1.1
        annotations: *value
      - alert: Ignoring
        expr: lag{partition="0"} > ignoring (partition, team) limit
        annotations: *value
      - alert: GroupLeft
        expr: lag > on (topic) group_left (team) limit
        annotations: *value
      - alert: GroupRight
        expr: limit - on (topic) group_right lag < 0
        annotations: *value
      - alert: GroupRightFilter
        expr: limit < ignoring (partition, team) group_right (team) lag
        annotations: *value
      - alert: And
        expr: lag > 100 and on () up == 0
        annotations: *value
      - alert: Or
        expr: lag > 170 or on (topic) limit < 70
        annotations: *value
      - alert: Unless
        expr: limit unless on (topic) lag > 70
        annotations: *value
