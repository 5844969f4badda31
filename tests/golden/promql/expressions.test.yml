# Edge cases. Expectations are the output of promtool 2.42, which cannot compare NaN as a value,
# so `count_values` turns such results into labels.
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
      - series: wait_bucket{le="0.1"}
        values: 0+50x15 755+5x24
      - series: wait_bucket{le="0.5"}
        values: 0+90x15 1380+30x24
      - series: wait_bucket{le="2"}
        values: 0+99x15 1582+97x12 2800+40x11
      - series: wait_bucket{le="+Inf"}
        values: 0+100x40
      - series: heartbeat{job="relay"}
        values: 1x4
      - series: odd{n="nan"}
        values: NaN NaN 1 NaN NaN
      - series: odd{n="inf"}
        values: 1 Inf 2 Inf Inf
      - series: odd{n="one"}
        values: 1 1e100 1 -1e100 1
    promql_expr_test:
      - expr: count_values without () ("value", min(odd))
        eval_time: 60s
        exp_samples:
          - { labels: '{value="1"}', value: 1 }
      - expr: count_values without () ("value", max(odd))
        eval_time: 60s
        exp_samples:
          - { labels: '{value="+Inf"}', value: 1 }
      - expr: count_values without () ("value", sum(odd))
        eval_time: 60s
        exp_samples:
          - { labels: '{value="NaN"}', value: 1 }
      - expr: count_values without () ("value", avg(odd{n!="nan"}))
        eval_time: 60s
        exp_samples:
          - { labels: '{value="+Inf"}', value: 1 }
      - expr: count_values without () ("value", stddev by (n) (odd))
        eval_time: 60s
        exp_samples:
          - { labels: '{n="inf",value="0"}', value: 1 }
          - { labels: '{n="nan",value="0"}', value: 1 }
          - { labels: '{n="one",value="0"}', value: 1 }
      - expr: count_values without () ("value", quantile(0.25, odd))
        eval_time: 60s
        exp_samples:
          - { labels: '{value="NaN"}', value: 1 }
      - expr: count_values without () ("value", topk(2, odd))
        eval_time: 60s
        exp_samples:
          - { labels: '{n="inf",value="+Inf"}', value: 1 }
          - { labels: '{n="one",value="1"}', value: 1 }
      - expr: count_values without () ("value", bottomk(2, odd))
        eval_time: 60s
        exp_samples:
          - { labels: '{n="inf",value="+Inf"}', value: 1 }
          - { labels: '{n="one",value="1"}', value: 1 }
      - expr: count_values without () ("value", sum_over_time(odd[61s]))
        eval_time: 60s
        exp_samples:
          - { labels: '{n="inf",value="+Inf"}', value: 1 }
          - { labels: '{n="nan",value="NaN"}', value: 1 }
          - { labels: '{n="one",value="3"}', value: 1 }
      - expr: count_values without () ("value", avg_over_time(odd[61s]))
        eval_time: 60s
        exp_samples:
          - { labels: '{n="inf",value="+Inf"}', value: 1 }
          - { labels: '{n="nan",value="NaN"}', value: 1 }
          - { labels: '{n="one",value="-242833611528216130000000000000000000000000000000000000000000000000000000000000000000"}', value: 1 }
      - expr: count_values without () ("value", max_over_time(odd[61s]))
        eval_time: 60s
        exp_samples:
          - { labels: '{n="inf",value="+Inf"}', value: 1 }
          - { labels: '{n="nan",value="1"}', value: 1 }
          - { labels: '{n="one",value="10000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000"}', value: 1 }
      - expr: count_values without () ("value", changes(odd[61s]))
        eval_time: 60s
        exp_samples:
          - { labels: '{n="inf",value="3"}', value: 1 }
          - { labels: '{n="nan",value="2"}', value: 1 }
          - { labels: '{n="one",value="4"}', value: 1 }
      - expr: count_values without () ("value", clamp_min(odd, 2))
        eval_time: 60s
        exp_samples:
          - { labels: '{n="inf",value="+Inf"}', value: 1 }
          - { labels: '{n="nan",value="NaN"}', value: 1 }
          - { labels: '{n="one",value="2"}', value: 1 }
      - expr: count_values without () ("value", sgn(odd))
        eval_time: 60s
        exp_samples:
          - { labels: '{n="inf",value="1"}', value: 1 }
          - { labels: '{n="nan",value="NaN"}', value: 1 }
          - { labels: '{n="one",value="1"}', value: 1 }
      - expr: count_values without () ("value", odd != odd)
        eval_time: 60s
        exp_samples:
          - { labels: '{n="nan",value="NaN"}', value: 1 }
      - expr: quantile(2, lag)
        eval_time: 60s
        exp_samples:
          - { labels: '{}', value: .inf }
      - expr: quantile_over_time(-1, heartbeat[61s])
        eval_time: 60s
        exp_samples:
          - { labels: '{job="relay"}', value: -.inf }
      - expr: clamp(lag, 2, 1)
        eval_time: 60s
        exp_samples: []
      - expr: topk(0, lag)
        eval_time: 60s
        exp_samples: []
      - expr: 2 ^ 3 ^ 2 - -7 % 4
        eval_time: 60s
        exp_samples:
          - { labels: '{}', value: 515 }
      - expr: sum by (__name__) ({topic="audit"})
        eval_time: 60s
        exp_samples:
          - { labels: 'lag', value: 8 }
          - { labels: 'limit', value: 80 }
      - expr: last_over_time(heartbeat[61s])
        eval_time: 60s
        exp_samples:
          - { labels: 'heartbeat{job="relay"}', value: 1 }
      - expr: limit == limit
        eval_time: 60s
        exp_samples:
          - { labels: 'limit{team="risk",topic="audit"}', value: 80 }
          - { labels: 'limit{team="shop",topic="orders"}', value: 100 }
      - expr: limit == ignoring (team) limit
        eval_time: 60s
        exp_samples:
          - { labels: 'limit{topic="audit"}', value: 80 }
          - { labels: 'limit{topic="orders"}', value: 100 }
      - expr: limit >= on (topic) limit
        eval_time: 60s
        exp_samples:
          - { labels: '{topic="audit"}', value: 80 }
          - { labels: '{topic="orders"}', value: 100 }
      - expr: limit > bool limit
        eval_time: 60s
        exp_samples:
          - { labels: '{team="risk",topic="audit"}', value: 0 }
          - { labels: '{team="shop",topic="orders"}', value: 0 }
      - expr: absent(none{a="1",b="2",b="3",c=~"4"})
        eval_time: 60s
        exp_samples:
          - { labels: '{a="1"}', value: 1 }
      - expr: absent(sum(none{a="1"}))
        eval_time: 60s
        exp_samples:
          - { labels: '{}', value: 1 }
      - expr: label_replace(limit, "team", "", "topic", "a.*")
        eval_time: 60s
        exp_samples:
          - { labels: 'limit{team="shop",topic="orders"}', value: 100 }
          - { labels: 'limit{topic="audit"}', value: 80 }
      - expr: label_replace(limit, "__name__", "${t}_max", "topic", "(?P<t>.*)")
        eval_time: 60s
        exp_samples:
          - { labels: 'audit_max{team="risk",topic="audit"}', value: 80 }
          - { labels: 'orders_max{team="shop",topic="orders"}', value: 100 }
      - expr: histogram_quantile(0.25, wait_bucket)
        eval_time: 60s
        exp_samples:
          - { labels: '{}', value: 0.05 }
      - expr: histogram_quantile(1, wait_bucket)
        eval_time: 60s
        exp_samples:
          - { labels: '{}', value: 2 }
      - expr: count_values without () ("value", histogram_quantile(0.5, wait_bucket{le!="+Inf"}))
        eval_time: 60s
        exp_samples:
          - { labels: '{value="NaN"}', value: 1 }
      - expr: limit{team="risk"} offset -5m
        eval_time: 60s
        exp_samples:
          - { labels: 'limit{team="risk",topic="audit"}', value: 65 }
      - expr: count_over_time(vector(1)[5m:45s])
        eval_time: 60s
        exp_samples:
          - { labels: '{}', value: 7 }
      - expr: heartbeat
        eval_time: 359s
        exp_samples:
          - { labels: 'heartbeat{job="relay"}', value: 1 }
      - expr: heartbeat
        eval_time: 361s
        exp_samples: []
      - expr: timestamp(heartbeat offset 1m)
        eval_time: 200s
        exp_samples:
          - { labels: '{job="relay"}', value: 60 }
      - expr: timestamp(-heartbeat)
        eval_time: 200s
        exp_samples:
          - { labels: '{job="relay"}', value: 200 }
      - expr: lag{partition="1"}
        eval_time: 374s
        exp_samples:
          - { labels: 'lag{partition="1",topic="orders"}', value: 171 }
      - expr: lag{partition="1"}
        eval_time: 375s
        exp_samples: []
      - expr: lag{partition="1"}
        eval_time: 450s
        exp_samples:
          - { labels: 'lag{partition="1",topic="orders"}', value: 3 }
