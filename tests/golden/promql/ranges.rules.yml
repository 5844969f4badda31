# Functions over range vectors: counter resets, gaps, and series that start or end in the range.
groups:
  - name: ranges
    rules:
      - alert: Rate
        expr: rate(sent_total[100s]) > 1.9
        for: 30s
        annotations: &value { value: "{{ $value }}" }
      - alert: RateOfNewSeries
        expr: rate(sent_total{client="b"}[301s]) < 0.3
        annotations: *value
      - alert: RateWithOffset
        expr: rate(sent_total[1m] offset 50s) > 2.5
        annotations: *value
      - alert: Increase
        expr: increase(sent_total[121s]) < 100
        for: 1m
        annotations: *value
      - alert: InstantRate
        expr: irate(sent_total[61s]) < 0.6
        annotations: *value
      - alert: Resets
        expr: resets(sent_total[91s]) > 0
        annotations: *value
      - alert: Changes
        expr: changes(sent_total[61s]) == 0
        annotations: *value
      - alert: Delta
        expr: delta(lag[70s]) > 45
        annotations: *value
      - alert: InstantDelta
        expr: idelta(lag{topic="audit"}[61s]) < 0
        annotations: *value
      - alert: Deriv
        expr: deriv(lag[121s]) > 0.55
        for: 1m
        annotations: *value
      - alert: Predict
        expr: predict_linear(lag[121s] offset 15s, 300) > 330
        annotations: *value
      - alert: SumOverTime
        expr: sum_over_time(lag{topic="audit"}[61s]) > 345
        annotations: *value
      - alert: AvgOverTime
        expr: avg_over_time(lag[100s]) > 120
        annotations: *value
      - alert: MinOverTime
        expr: min_over_time(lag{topic="audit"}[61s]) > 62
        annotations: *value
      - alert: MaxOverTime
        expr: max_over_time(lag{topic="audit"}[61s]) >= 95
        annotations: *value
      - alert: CountOverTime
        expr: count_over_time(sent_total[61s]) < 5
        annotations: *value
      - alert: PresentOverTime
        expr: present_over_time(heartbeat[121s])
        annotations: *value
      - alert: LastOverTime
        expr: last_over_time(lag{partition="1"}[46s]) > 150
        annotations: *value
      - alert: StdvarOverTime
        expr: stdvar_over_time(lag{topic="audit"}[121s]) > 1000
        annotations: *value
      - alert: StddevOverTime
        expr: stddev_over_time(lag[61s]) > 25
        annotations: *value
      - alert: QuantileOverTime
        expr: quantile_over_time(0.9, lag{topic="audit"}[121s]) > 90
        annotations: *value
      - alert: AbsentOverTime
        expr: absent_over_time(heartbeat{job="relay"}[181s])
        annotations: *value
      - alert: Subquery
        expr: max_over_time(rate(sent_total[61s])[121s:20s]) > 2.9
        annotations: *value
      - alert: SubqueryWithOffset
        expr: avg_over_time(sum(lag)[100s:45s] offset 1m) > 280
        annotations: *value
      - alert: SubqueryWithDefaultStep
        expr: increase(sum(sent_total)[121s:]) > 500
        annotations: *value
