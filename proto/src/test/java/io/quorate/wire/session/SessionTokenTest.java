/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.wire.session.SessionToken.Seen;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SessionTokenTest {
    private static final SessionToken ORDERS = SessionToken.of("shop", 7, 10, 1_000_000);

    @Test
    @DisplayName("the text of a token is short, never changes, and is read as the same token")
    void text() {
        assertEquals("q1t68GUQfAhD0KAAAAvh8-4w", ORDERS.text());
        assertEquals(ORDERS, SessionToken.parse(ORDERS.text()));
        assertEquals(SessionToken.EMPTY, SessionToken.parse(""));
        assertEquals("", SessionToken.EMPTY.text());
    }

    @Test
    @DisplayName("tokens that are joined with dots give the highest watermarks of each partition")
    void joined() {
        SessionToken all = SessionToken.parse(
                ORDERS.text() + "." + SessionToken.of("shop", 7, 20, 30).text() + ".."
                        + SessionToken.of("shop", 9, 0, 5).text());

        assertEquals(new Seen(20, 1_000_000), all.seen(7).orElseThrow());
        assertEquals(Seen.NOTHING, all.seen(8).orElseThrow());
        assertEquals(new Seen(0, 5), all.seen(9).orElseThrow());
    }

    @Test
    @DisplayName("tokens of different clusters cannot be merged")
    void otherCluster() {
        String joined = ORDERS.text() + "." + SessionToken.of("bank", 7, 0, 1).text();

        assertRefused(joined, "different clusters");
    }

    @Test
    @DisplayName("merged tokens keep the generation of the higher mark, and the older of two at one mark")
    void generations() {
        List<Seen> rising = List.of(new Seen(0, 5, 9), new Seen(0, 6, 0), new Seen(0, 6, 1_000_003), new Seen(0, 6, 3));
        for (int kept = 1; kept < rising.size(); kept++) {
            String stronger = SessionToken.of("shop", 7, rising.get(kept)).text();
            String weaker = SessionToken.of("shop", 7, rising.get(kept - 1)).text();

            assertEquals(
                    rising.get(kept),
                    SessionToken.parse(weaker + "." + stronger).seen(7).orElseThrow());
            assertEquals(
                    rising.get(kept),
                    SessionToken.parse(stronger + "." + weaker).seen(7).orElseThrow());
        }
    }

    @Test
    @DisplayName("a token of many partitions stays short, and never asks for less than the session has seen")
    void manyPartitions() {
        NavigableMap<Long, Seen> partitions = new TreeMap<>();
        for (long groupId = 1; groupId <= 10_000; groupId++) {
            partitions.put(groupId, new Seen(0, 100_000_000 + groupId));
        }

        String text = new SessionToken(SessionToken.clusterOf("shop"), 0, partitions).text();
        SessionToken read = SessionToken.parse(text).merge(SessionToken.of("shop", 7, 0, 1));

        assertTrue(text.length() <= 1_024, text);
        assertTrue(read.partitions().size() > 100, text);
        partitions.forEach(
                (groupId, seen) -> assertEquals(seen, read.seen(groupId).orElse(seen)));
    }

    @Test
    @DisplayName("a token that is cut off, changed in any character or too long is refused")
    void damaged() {
        String text = ORDERS.text();
        for (int at = 1; at < text.length(); at++) {
            String cut = text.substring(0, at);
            String changed = text.substring(0, at - 1) + (text.charAt(at - 1) == 'A' ? 'B' : 'A') + text.substring(at);
            assertRefused(cut, "damaged");
            assertRefused(changed, "damaged");
        }
        assertRefused(".".repeat(4_097), "the limit is 4096");
    }

    @Test
    @DisplayName("made-up bytes with a right checksum are refused, or give a token that can be written again")
    void madeUp() {
        Random random = new Random(1);
        int taken = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] bytes = new byte[5 + random.nextInt(20)];
            for (int at = 0; at < bytes.length; at++) {
                bytes[at] = (byte) (random.nextInt(4) - 1);
            }
            int length = bytes.length - Integer.BYTES;
            ByteBuffer.wrap(bytes).putInt(length, TokenText.checksum(bytes, length));
            SessionToken token;
            try {
                token = SessionToken.parse("q1" + Base64.getUrlEncoder().encodeToString(bytes));
            } catch (IllegalArgumentException refused) {
                continue;
            }
            taken++;
            assertEquals(token.partitions(), SessionToken.parse(token.text()).partitions());
        }
        assertTrue(taken > 0 && taken < 2_500, "taken: " + taken);
    }

    private static void assertRefused(String text, String why) {
        String message = assertThrows(IllegalArgumentException.class, () -> SessionToken.parse(text))
                .getMessage();
        assertTrue(message.contains(why), message);
    }
}
