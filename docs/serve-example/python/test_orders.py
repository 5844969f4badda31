from confluent_kafka import Producer


def test_orders_survive_a_crash_of_the_leader(kafka):
    config = {"bootstrap.servers": kafka.bootstrap_servers, "enable.idempotence": True}
    producer = Producer(config)
    producer.produce("customers", "alice")
    assert producer.flush(30) == 0
    kafka.start()

    for number in range(1, 201):
        producer.produce("orders", f"order-{number}")
        if number == 100:
            assert producer.flush(30) == 0
            kafka.command("broker kill leader:orders-0")
    assert producer.flush(30) == 0
    kafka.settle()

    report = kafka.report()
    assert report["real_clients"]["records_acked"] == 1 + 200
    assert [check for check in report["expectations"] if not check["held"]] == []
