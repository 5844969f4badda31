# Alerts for Kafka producers: `kdrill alerts builtin` tests them.
# They read the JMX exporter on Java clients, librdkafka's statistics and kafka_exporter. The
# thresholds are starting points.
#
# librdkafka has no standard exporter. The `librdkafka_*` names are kdrill's own, so those rules
# and the dashboard's query need an exporter that publishes the statistics under these names.
#
# From version 1.0, the JMX exporter removes `_total` from a client's metric unless its type is set
# to counter, so the rules accept both names. Their ranges need a scrape interval of at most 1m.
groups:
  - name: java-producer
    rules:
      - alert: ProducerRecordErrors
        expr: kafka_producer_producer_metrics_record_error_rate > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanize }} records/s."
      - alert: ProducerBlocked
        expr: kafka_producer_producer_metrics_waiting_threads > 0 or kafka_producer_producer_metrics_bufferpool_wait_ratio > 0.1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "send() waits for buffer memory in {{ $labels.instance }}."
      - alert: ProducerBufferFilling
        expr: |
          1 - kafka_producer_producer_metrics_buffer_available_bytes
            / kafka_producer_producer_metrics_buffer_total_bytes > 0.25
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of buffer.memory."
      - alert: ProducerStoppedSending
        expr: |
          kafka_producer_producer_metrics_record_send_rate == 0
            and avg_over_time(kafka_producer_producer_metrics_record_send_rate[10m]) > 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} was sending records and has stopped."
      - alert: ProducerRetrying
        expr: avg_over_time(kafka_producer_producer_metrics_record_retry_rate[1m]) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps retrying. Without idempotence, that duplicates records."
      - alert: ProducerLosingConnections
        expr: |
          increase(kafka_producer_producer_metrics_connection_close_total[2m]) > 5
            or increase(kafka_producer_producer_metrics_connection_close[2m]) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps losing connections."
      - alert: ProducerThrottled
        expr: kafka_producer_producer_metrics_produce_throttle_time_avg > 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "A quota throttles {{ $labels.instance }} by {{ $value | humanize }} ms per request."
      - alert: ProducerSlow
        expr: |
          kafka_producer_producer_metrics_record_queue_time_avg
            + kafka_producer_producer_metrics_request_latency_avg > 1000
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "Records of {{ $labels.instance }} take {{ $value | humanize }} ms on average."
      - alert: ProducerRecreated
        expr: |
          resets(kafka_producer_producer_metrics_request_total[3m]) >= 2
            or resets(kafka_producer_producer_metrics_request[3m]) >= 2
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps recreating its client. Check for a shared transactional.id."
      - alert: ProducerAuthenticationFailing
        expr: |
          increase(kafka_producer_producer_metrics_failed_authentication_total[2m]) > 0
            or increase(kafka_producer_producer_metrics_failed_reauthentication_total[2m]) > 0
            or increase(kafka_producer_producer_metrics_failed_authentication[2m]) > 0
            or increase(kafka_producer_producer_metrics_failed_reauthentication[2m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} fails to authenticate. Check its credentials and certificates."
      - alert: ProducerStoppedCommitting
        expr: |
          (
            changes(kafka_producer_producer_metrics_txn_commit_time_ns_total[2m]) == 0
              and changes(kafka_producer_producer_metrics_txn_commit_time_ns_total[10m]) > 1
              and increase(kafka_producer_producer_metrics_record_send_total[2m]) > 0
          ) or (
            changes(kafka_producer_producer_metrics_txn_commit_time_ns[2m]) == 0
              and changes(kafka_producer_producer_metrics_txn_commit_time_ns[10m]) > 1
              and increase(kafka_producer_producer_metrics_record_send[2m]) > 0
          )
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} sends records but no longer commits transactions."
  - name: librdkafka
    rules:
      - alert: LibrdkafkaQueueFilling
        expr: |
          librdkafka_msg_cnt / librdkafka_msg_max > 0.25
            or librdkafka_msg_size / librdkafka_msg_size_max > 0.25
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its queue."
      - alert: LibrdkafkaRequestTimeouts
        expr: sum by (instance) (increase(librdkafka_broker_req_timeouts[2m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Requests of {{ $labels.instance }} time out."
      - alert: LibrdkafkaLosingConnections
        expr: sum by (instance) (increase(librdkafka_broker_disconnects[2m])) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps losing connections."
      - alert: LibrdkafkaFatalError
        expr: librdkafka_fatal_cnt > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} had a fatal error and must be recreated."
  - name: downstream
    rules:
      - alert: TargetDown
        expr: up == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not respond."
      - alert: ConsumerLagGrowing
        expr: |
          max by (consumergroup, topic) (
            kafka_consumergroup_lag > 1000 and delta(kafka_consumergroup_lag[2m]) > 0
          )
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.consumergroup }} is {{ $value | humanize }} records behind on a partition of {{ $labels.topic }}, and falling further behind."
      - alert: ConsumerPartitionStuck
        expr: |
          count by (consumergroup, topic) (
            changes(kafka_consumergroup_current_offset[2m]) == 0 and delta(kafka_consumergroup_lag[2m]) > 0
          )
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.consumergroup }} makes no progress on {{ $value }} partitions of {{ $labels.topic }}. Check for an open transaction."
