"""Writes each POST to Kafka, and answers 202 once it is acknowledged, or else 503."""

import os
from http.server import BaseHTTPRequestHandler, HTTPServer

from confluent_kafka import Producer  # type: ignore[import-not-found]

servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True})


class Orders(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        errors: list[object] = []
        producer.produce(
            "orders", "{}", self.path, on_delivery=lambda error, _: errors.append(error)
        )
        producer.flush()
        self.send_response(503 if any(errors) else 202)
        self.end_headers()


server = HTTPServer(("127.0.0.1", 0), Orders)
print(server.server_port, flush=True)
server.serve_forever()
