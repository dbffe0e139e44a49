/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import io.quorate.node.api.OffsetApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The offsets of consumer groups as one caller sees them. Event loop only. */
record VisibleOffsets(OffsetApi all, Grant grant) implements OffsetApi {
    @Override
    public void fetch(String group, Sender sender, Predicate<String> topics, Consumer<Result<List<Offset>>> answer) {
        all.fetch(
                group,
                sender,
                topics,
                result -> answer.accept(result.map(whole -> grant.show(whole, VisibleParts::ofStored))));
    }

    @Override
    public void replace(
            String group, Sender sender, List<Offset> offsets, Consumer<Result<List<Optional<Refusal>>>> answer) {
        all.replace(group, sender, offsets, answer);
    }

    @Override
    public void delete(String group, String topic, List<Integer> partitions, Consumer<Result<Boolean>> answer) {
        all.delete(group, topic, partitions, answer);
    }
}
