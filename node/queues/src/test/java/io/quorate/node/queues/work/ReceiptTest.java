/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.work;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A receipt")
class ReceiptTest {
    @Test
    @DisplayName("is read only from its exact text, whatever text came before it")
    void inAnyOrder() {
        Map<String, Optional<Receipt>> texts = new LinkedHashMap<>();
        List.of(new Receipt(1, 4, 2, 3), new Receipt(1, 45, 2, 3), new Receipt(1, 4, 2, 5), new Receipt(1, 0, -2, 34))
                .forEach(receipt -> texts.put(receipt.text(), Optional.of(receipt)));
        List.of("", "4", "1.2.3", "1.2.3.", "1.2.3.04", "1.2.3.+4", "1.2.3.-4", "1.2.3.4.5", "1.2.5.x", "1.02.3.4")
                .forEach(text -> texts.put(text, Optional.empty()));

        Receipt.Parser parser = new Receipt.Parser();
        for (String before : texts.keySet()) {
            texts.forEach((text, receipt) -> {
                assertEquals(texts.get(before), parser.parse(before), before);
                assertEquals(receipt, parser.parse(text), text + " after " + before);
            });
        }
    }
}
