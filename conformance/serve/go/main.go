// What clients.py does, with franz-go or Sarama.
package main

import (
	"context"
	"encoding/json"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	topic    = "events"
	records  = 1200
	interval = 10 * time.Millisecond
	reading  = 10 * time.Second
)

var brokers = strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")

type numbers struct {
	sync.Mutex
	all []int
}

func (n *numbers) add(value []byte) {
	n.Lock()
	defer n.Unlock()
	n.all = append(n.all, must(strconv.Atoi(string(value))))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func franzGo(acked, read *numbers) {
	producer := must(kgo.NewClient(kgo.SeedBrokers(brokers...)))
	for number := range records {
		value := []byte(strconv.Itoa(number))
		record := &kgo.Record{Topic: topic, Key: value, Value: value}
		producer.Produce(context.Background(), record, func(_ *kgo.Record, err error) {
			if err == nil {
				acked.add(value)
			}
		})
		time.Sleep(interval)
	}
	must(0, producer.Flush(context.Background()))
	producer.Close()

	consumer := must(kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumerGroup("readers"), kgo.ConsumeTopics(topic)))
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(context.Background(), reading)
	defer cancel()
	for ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(record *kgo.Record) { read.add(record.Value) })
	}
}

func (*numbers) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*numbers) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (n *numbers) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		n.add(message.Value)
		session.MarkMessage(message, "")
	}
	return nil
}

func withSarama(acked, read *numbers) {
	config := sarama.NewConfig()
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes, config.Producer.Return.Errors = true, false
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	producer := must(sarama.NewAsyncProducer(brokers, config))
	go func() {
		for number := range records {
			value := sarama.StringEncoder(strconv.Itoa(number))
			producer.Input() <- &sarama.ProducerMessage{Topic: topic, Key: value, Value: value}
			time.Sleep(interval)
		}
		producer.AsyncClose()
	}()
	for message := range producer.Successes() {
		acked.add(must(message.Value.Encode()))
	}

	group := must(sarama.NewConsumerGroup(brokers, "readers", config))
	defer group.Close()
	ctx, cancel := context.WithTimeout(context.Background(), reading)
	defer cancel()
	for ctx.Err() == nil {
		must(0, group.Consume(ctx, []string{topic}, read))
	}
}

func main() {
	acked, read := numbers{all: []int{}}, numbers{all: []int{}}
	map[string]func(_, _ *numbers){"franz-go": franzGo, "sarama": withSarama}[os.Args[1]](&acked, &read)
	must(0, json.NewEncoder(os.Stdout).Encode(map[string][]int{"acked": acked.all, "read": read.all}))
}
