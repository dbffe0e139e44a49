/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/**
 * Keeps a transaction of any application open. It runs in the application's producer, and stops the thread that would send
 * the commit.
 *
 * <ol>
 *   <li>The test creates a file with the name of a topic.
 *   <li>A record of that topic is acknowledged. The interceptor adds a line with its partition and offset to the file.
 *   <li>The producer sends nothing until the test deletes the file.
 * </ol>
 */
public final class HoldingInterceptor implements ProducerInterceptor<Object, Object> {
    /** The producer's setting that names the directory of these files. */
    static final String DIRECTORY = "hold.directory";

    private Path directory = Path.of("");

    @Override
    public void configure(Map<String, ?> settings) {
        directory = Path.of(String.valueOf(settings.get(DIRECTORY)));
    }

    @Override
    public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
        return record;
    }

    @Override
    public void onAcknowledgement(RecordMetadata record, Exception failure) {
        if (failure != null) {
            return;
        }
        Path file = directory.resolve(record.topic());
        try {
            Files.writeString(file, record.partition() + " " + record.offset() + "\n", StandardOpenOption.APPEND);
        } catch (NoSuchFileException notAskedFor) {
            return;
        } catch (IOException unwritable) {
            throw new UncheckedIOException(unwritable);
        }
        while (!Files.notExists(file)) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }

    @Override
    public void close() {}
}
