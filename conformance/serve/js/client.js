// What clients.py does, with KafkaJS.
const { Kafka, logLevel } = require("kafkajs");
const { setTimeout: sleep } = require("timers/promises");

async function main() {
  const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(",");
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const [acked, read, sends] = [[], [], []];
  const producer = kafka.producer();
  await producer.connect();
  for (let number = 0; number < 1200; number++) {
    const messages = [{ key: `${number}`, value: `${number}` }];
    sends.push(producer.send({ topic: "events", messages }).then(() => acked.push(number), () => {}));
    await sleep(10);
  }
  await Promise.all(sends);
  await producer.disconnect();

  const consumer = kafka.consumer({ groupId: "readers" });
  await consumer.connect();
  await consumer.subscribe({ topic: "events", fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => read.push(Number(message.value)) });
  for (let before = -1; before < read.length; await sleep(5000)) before = read.length;
  await consumer.disconnect();
  console.log(JSON.stringify({ acked, read }));
}

main();
