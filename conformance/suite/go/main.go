// The Go applications. Usage: apps audit|metrics|emails bug|fixed
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

const pages, pageSize = 125, 10

var servers = strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")

func main() {
	apps := map[string]func(bool){"audit": audit, "metrics": metrics, "emails": emails}
	if len(os.Args) != 3 || apps[os.Args[1]] == nil || os.Args[2] != "bug" && os.Args[2] != "fixed" {
		log.Fatal("usage: apps audit|metrics|emails bug|fixed")
	}
	apps[os.Args[1]](os.Args[2] == "bug")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// audit writes an audit trail. Bug: it keeps sarama's default, acks=1.
func audit(isBuggy bool) {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max = 200
	config.Producer.Retry.Backoff = 250 * time.Millisecond
	if !isBuggy {
		config.Producer.RequiredAcks = sarama.WaitForAll
		config.Producer.Idempotent = true
		config.Net.MaxOpenRequests = 1
	}
	producer, err := sarama.NewSyncProducer(servers, config)
	check(err)
	tick := time.Tick(5 * time.Millisecond)
	for id := range 1000 {
		<-tick
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{
			Topic: "audit",
			Key:   sarama.StringEncoder(fmt.Sprint("user-", id%12)),
			Value: sarama.StringEncoder(fmt.Sprint("action ", id)),
		})
		check(err)
	}
	check(producer.Close())
}

// eachPage calls send with a page of records every 40 ms.
func eachPage(topic string, send func([]*kgo.Record)) {
	tick := time.Tick(40 * time.Millisecond)
	for page := range pages {
		<-tick
		var records []*kgo.Record
		for id := page * pageSize; id < (page+1)*pageSize; id++ {
			key, value := fmt.Append(nil, "key-", id%12), fmt.Append(nil, topic, " ", id)
			records = append(records, &kgo.Record{Topic: topic, Key: key, Value: value})
		}
		send(records)
	}
}

func franz() *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(servers...), kgo.AllowAutoTopicCreation())
	check(err)
	return client
}

// metrics publishes measurements. Bug: it keeps kafka-go's default, acks=0.
// kafka-go has no idempotent producer, so the fix is another client.
func metrics(isBuggy bool) {
	ctx := context.Background()
	if isBuggy {
		// A Writer fails while its topic is being created, so create it by dialing first.
		connection, err := kafka.DialLeader(ctx, "tcp", servers[0], "metrics", 0)
		check(err)
		check(connection.Close())
		writer := &kafka.Writer{
			Addr:         kafka.TCP(servers...),
			Topic:        "metrics",
			Balancer:     &kafka.Hash{},
			BatchTimeout: 5 * time.Millisecond,
		}
		eachPage("metrics", func(records []*kgo.Record) {
			var messages []kafka.Message
			for _, record := range records {
				messages = append(messages, kafka.Message{Key: record.Key, Value: record.Value})
			}
			check(writer.WriteMessages(ctx, messages...))
		})
		check(writer.Close())
	} else {
		client := franz()
		defer client.Close()
		eachPage("metrics", func(records []*kgo.Record) {
			check(client.ProduceSync(ctx, records...).FirstErr())
		})
	}
	fmt.Println("kdrill: delivered", pages*pageSize, "to metrics")
}

// emails queues emails. Bug: it sends a slow page again while the client still retries it.
func emails(isBuggy bool) {
	client := franz()
	defer client.Close()
	isConnected := false
	eachPage("emails", func(records []*kgo.Record) {
		send := func() chan error {
			var copies []*kgo.Record
			for _, record := range records {
				copies = append(copies, new(*record))
			}
			result := make(chan error, 1)
			go func() { result <- client.ProduceSync(context.Background(), copies...).FirstErr() }()
			return result
		}
		var timeout <-chan time.Time
		if isBuggy && isConnected {
			timeout = time.After(2 * time.Second)
		}
		select {
		case err := <-send():
			check(err)
		case <-timeout:
			log.Print("no answer in 2 s, sending again")
			check(<-send())
		}
		isConnected = true
	})
}
