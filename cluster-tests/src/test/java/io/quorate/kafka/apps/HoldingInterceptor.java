/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.Map;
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
        awaitDeletion(file);
    }

    private void awaitDeletion(Path file) {
        try (WatchService watch = file.getFileSystem().newWatchService()) {
            directory.register(watch, StandardWatchEventKinds.ENTRY_DELETE);
            while (!Files.notExists(file)) {
                WatchKey changed = watch.take();
                changed.pollEvents();
                changed.reset();
            }
        } catch (IOException unwatchable) {
            throw new UncheckedIOException(unwatchable);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {}
}
