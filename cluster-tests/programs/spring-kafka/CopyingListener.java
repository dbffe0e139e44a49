/* SPDX-License-Identifier: Apache-2.0 */
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/**
 * Copies the topic "spring-in" to "spring-out". Spring runs each call of the listener in a transaction, which also has
 * the record's offset. The arguments are the cluster, and a file with settings of the producer.
 */
@EnableKafka
public class CopyingListener {
    private final KafkaTemplate<String, String> template;

    CopyingListener(KafkaTemplate<String, String> template) {
        this.template = template;
    }

    @KafkaListener(topics = "spring-in", groupId = "spring")
    void copy(ConsumerRecord<String, String> record) {
        template.send("spring-out", record.key(), record.value());
    }

    public static void main(String[] arguments) throws IOException {
        Properties settings = new Properties();
        settings.load(Files.newBufferedReader(Path.of(arguments[1])));
        Map<String, Object> producer = new HashMap<>(Map.of("bootstrap.servers", arguments[0]));
        settings.forEach((key, value) -> producer.put((String) key, value));
        var producers = new DefaultKafkaProducerFactory<>(producer, new StringSerializer(), new StringSerializer());
        producers.setTransactionIdPrefix("spring-");
        // This aborts the transaction of a killed process. Its offsets would hold the consumer back until its time-out.
        producers.createProducer().close();

        Map<String, Object> consumer = Map.of(
                "bootstrap.servers", arguments[0],
                "isolation.level", "read_committed",
                "auto.offset.reset", "earliest",
                "group.instance.id", "only", // The next process need not wait for the session of a killed one.
                "enable.metrics.push", "false");
        var containers = new ConcurrentKafkaListenerContainerFactory<String, String>();
        containers.setConsumerFactory(
                new DefaultKafkaConsumerFactory<>(consumer, new StringDeserializer(), new StringDeserializer()));
        containers.getContainerProperties().setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));

        var context = new AnnotationConfigApplicationContext();
        context.getBeanFactory().registerSingleton("kafkaListenerContainerFactory", containers);
        context.registerBean(CopyingListener.class, () -> new CopyingListener(new KafkaTemplate<>(producers)));
        context.refresh();
    }
}
