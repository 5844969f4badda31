spring:
  application.name: tickets
  kafka:
    bootstrap-servers: kafka-1:9092
    template.default-topic: bookings
    producer:
      client-id: tickets
      acks: all
      compression-type: lz4
      properties.linger.ms: 20
