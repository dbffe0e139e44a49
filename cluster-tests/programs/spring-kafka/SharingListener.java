/* SPDX-License-Identifier: Apache-2.0 */
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ShareKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultShareConsumerFactory;

/** Prints the records of the topic "spring-jobs" as a share group. Spring rejects the one that fails. The argument is the cluster. */
@EnableKafka
public class SharingListener {
    @KafkaListener(topics = "spring-jobs", groupId = "spring", containerFactory = "shares", concurrency = "2")
    void work(ConsumerRecord<String, String> record) {
        if (record.value().equals("poison")) {
            throw new IllegalArgumentException("this job cannot be done");
        }
        System.out.println(record.value());
    }

    public static void main(String[] arguments) {
        Map<String, Object> consumer = Map.of("bootstrap.servers", arguments[0], "enable.metrics.push", "false");
        var consumers = new DefaultShareConsumerFactory<>(consumer, StringDeserializer::new, StringDeserializer::new);
        var context = new AnnotationConfigApplicationContext();
        context.registerBean(
                "shares",
                ShareKafkaListenerContainerFactory.class,
                () -> new ShareKafkaListenerContainerFactory<>(consumers));
        context.registerBean(SharingListener.class);
        context.refresh();
    }
}
