# The life of an alert, recording rules, staleness and templates.
groups:
  - name: alerts
    rules:
      - record: client:sent:rate1m
        expr: rate(sent_total[61s])
        labels: { source: rule }
      - record: sent:rate1m
        expr: sum(client:sent:rate1m)
      - record: lag:high
        expr: lag > 100
      - record: uptime
        expr: time()
      - alert: Immediate
        expr: up == 0
        annotations: &value { value: "{{ $value }}" }
      - alert: For
        expr: up == 0
        for: 1m
        annotations: *value
      - alert: ForBetweenEvaluations
        expr: up == 0
        for: 40s
        annotations: *value
      - alert: KeepFiring
        expr: up == 0
        keep_firing_for: 1m
        annotations: *value
      - alert: KeepFiringBridgesAGap
        expr: up == 0
        for: 30s
        keep_firing_for: 70s
        annotations: *value
      - alert: KeepFiringNotWhilePending
        expr: up{instance=~".*1:9404"} == 0
        for: 2m
        keep_firing_for: 30s
        annotations: *value
      - alert: StaleSeriesResolves
        expr: lag{partition="1"} > 100
        for: 30s
        annotations: *value
      - alert: FromRecordingRules
        expr: sent:rate1m > 3 and on () uptime > 200
        annotations: *value
      - alert: RecordedSeriesGoesStale
        expr: lag:high
        annotations: *value
      - alert: FromAlerts
        expr: count(ALERTS{alertname="For",alertstate="firing"})
        annotations: *value
      - alert: RuleLabels
        expr: lag > 150
        labels: { topic: "{{ $labels.topic | toUpper }}", partition: "p{{ $labels.partition }}", tier: 1 }
        annotations: *value
      - alert: ValueInLabelRestartsFor
        expr: lag{topic="orders",partition="0"} > 20
        for: 1m
        labels: { level: "{{ if gt $value 120.0 }}high{{ else }}low{{ end }}" }
        annotations: *value
      - alert: Text
        expr: up == 0
        for: 2m
        annotations:
          fields: "{{ $labels.instance }} {{ .Labels.instance }} {{ $value }} {{ .Value }}"
          missing: "[{{ $labels.none }}{{ $externalLabels.site }}{{ $externalURL }}]"
          all: "{{ $labels }}"
          index: '{{ index $labels "instance" | stripPort | title }} {{ "A_b c-d" | title }}'
          case: '{{ toUpper "Ab" }} {{ "Ab" | toLower }}'
          replace: '{{ reReplaceAll "(.*)-(\\d):.*" "${2}@$1" $labels.instance }}'
          branches: '{{ if eq $value 1.0 2.0 }}a{{ else if match `^k` $labels.instance }}b{{ else }}c{{ end }}'
          with: "{{ with $labels.instance }}{{ . }} {{ $.Value }}{{ end }} {{ with $labels.x }}a{{ else }}b{{ end }}"
          logic: '{{ or $labels.x "none" }} {{ and 1 0 }} {{ not (ne 1 1) }} {{ lt 1 2 }} {{ le "b" "a" }} {{ ge 2.0 2.0 }}'
          variable: '{{ $host := stripPort $labels.instance }}{{/* a comment */}}{{ $host }}'
          trimming: |
            a
            {{- " b " -}}
            c {{-3}}
          printf: '{{ printf "%5s|%-5s|%.2s|%q|%03d|%v|100%%" "a" "b" "cde" "f" -7 true }}'
      - alert: Numbers
        expr: number and on () vector(time()) == 60
        annotations:
          plain: "{{ $value }}"
          printf: '{{ printf "%.0f %+8.2f %e %.3g" $value $value $value $value }}'
          human: "{{ humanize $value }} {{ humanize1024 $value }} {{ $value | humanizePercentage }}"
          duration: "{{ $value | humanizeDuration }}"
