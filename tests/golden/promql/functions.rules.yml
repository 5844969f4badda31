# Functions over instant vectors. Results of exp and logarithms are rounded: their last bit varies.
groups:
  - name: functions
    rules:
      - alert: Abs
        expr: abs(skew) > 3.2
        annotations: &value { value: "{{ $value }}" }
      - alert: Ceil
        expr: ceil(skew) == -2
        annotations: *value
      - alert: Floor
        expr: floor(skew) == -2
        annotations: *value
      - alert: Round
        expr: round(skew) == -2 or round(skew, 0.4) == 2
        annotations: *value
      - alert: Sign
        expr: sgn(skew) < 1
        annotations: *value
      - alert: Sqrt
        expr: sqrt(skew) < 1.5
        annotations: *value
      - alert: Exp
        expr: round(exp(skew), 0.001) > 20
        annotations: *value
      - alert: Ln
        expr: round(ln(skew), 0.001) < 0.5
        annotations: *value
      - alert: Log2
        expr: round(log2(skew), 0.001) > 1.9
        annotations: *value
      - alert: Log10
        expr: round(log10(lag{topic="orders",partition="0"}), 0.001) > 2.1
        annotations: *value
      - alert: Clamp
        expr: clamp(skew, -2, 3) != skew
        annotations: *value
      - alert: ClampMin
        expr: clamp_min(skew, -1) == -1
        annotations: *value
      - alert: ClampMax
        expr: clamp_max(skew, 2.5) == 2.5
        annotations: *value
      - alert: Absent
        expr: absent(up{instance="kafka-2:9404",job!="x"})
        annotations: *value
      - alert: AbsentAfterLookback
        expr: absent(heartbeat)
        annotations: *value
      - alert: Histogram
        expr: histogram_quantile(0.9, rate(wait_bucket[61s])) > 1
        annotations: *value
      - alert: Replace
        expr: label_replace(up, "broker", "b$1", "instance", "kafka-(\\d+):.*") == 0
        annotations: *value
      - alert: Join
        expr: label_join(lag, "id", "-", "topic", "partition") > 160
        annotations: *value
      - alert: Sort
        expr: sort(lag) < 5
        annotations: *value
      - alert: SortDescending
        expr: sort_desc(lag) > 170
        annotations: *value
      - alert: Scalar
        expr: vector(scalar(up == 0)) == 0
        annotations: *value
      - alert: Time
        expr: vector(time()) % 120 == 0
        annotations: *value
      - alert: Timestamp
        expr: time() - timestamp(heartbeat) > 100
        annotations: *value
      - alert: Minute
        expr: minute() == 3
        annotations: *value
      - alert: Hour
        expr: hour(renewed) > 16
        annotations: *value
      - alert: DayOfWeek
        expr: day_of_week(renewed) == 0
        annotations: *value
      - alert: DayOfMonth
        expr: day_of_month(renewed) < 8
        annotations: *value
      - alert: DayOfYear
        expr: day_of_year(renewed) > 300
        annotations: *value
      - alert: DaysInMonth
        expr: days_in_month(renewed) < 31
        annotations: *value
      - alert: Month
        expr: month(renewed) == 2
        annotations: *value
      - alert: Year
        expr: year(renewed) > 2024
        annotations: *value
