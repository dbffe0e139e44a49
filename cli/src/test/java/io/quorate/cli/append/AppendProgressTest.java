/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.append;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.cli.output.Terminal;
import io.quorate.client.AppendResult;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The progress of append")
class AppendProgressTest {
    @Test
    @DisplayName("tells a user at the keyboard only when answers cease and when they come again")
    void keyboard() {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Terminal terminal = new Terminal(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                new PrintStream(err, true, UTF_8),
                true,
                true,
                false);
        AtomicLong now = new AtomicLong();
        AckLedger ledger = new AckLedger("demo", now::get);

        try (AppendProgress progress = new AppendProgress(terminal, ledger, true)) {
            now.addAndGet(TimeUnit.MINUTES.toNanos(1));
            ledger.onSend();
            progress.show();
            now.addAndGet(TimeUnit.SECONDS.toNanos(12));
            progress.show();
            progress.show();
            ledger.onCompletion(new AppendResult(0, 0, 1), null);
            progress.show();
        }

        assertEquals("no answer for 12 s; still trying\nthe cluster answers again\n", err.toString(UTF_8));
    }
}
