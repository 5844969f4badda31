groups:
  - name: tickets
    rules:
      - alert: BookingsUnderReplicated
        expr: sum by (topic) (kafka_cluster_partition_underreplicated) > 0
        for: 15s
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.topic }} lack a replica"
