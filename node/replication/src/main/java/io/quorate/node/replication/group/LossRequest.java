/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.group;

import io.quorate.node.api.LostRecords;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * An operator's request to give up damaged records. The node must note the loss before it happens, and that cannot be undone. So the
 * replica has it noted only when nothing else objects. Event loop only.
 */
public final class LossRequest {
    private final Set<Integer> gone;
    private final Consumer<Consumer<Result<?>>> noting;
    private final Consumer<Result<LostRecords>> answer;

    private boolean isBegun;
    private boolean isNoted;
    private Optional<Refusal> refusal = Optional.empty();

    /**
     * @param gone the nodes that will never answer
     * @param noting notes the loss, and answers in a later turn
     */
    public LossRequest(Set<Integer> gone, Consumer<Consumer<Result<?>>> noting, Consumer<Result<LostRecords>> answer) {
        this.gone = gone;
        this.noting = noting;
        this.answer = answer;
    }

    public Set<Integer> gone() {
        return gone;
    }

    public Consumer<Result<LostRecords>> answer() {
        return answer;
    }

    public boolean isNoted() {
        return isNoted;
    }

    /** Why the loss could not be noted. */
    public Optional<Refusal> refusal() {
        return refusal;
    }

    /** Only the first call has an effect. The caller must check its objections again afterwards. */
    public void note(Runnable then) {
        if (!isBegun) {
            isBegun = true;
            noting.accept(result -> {
                result.ifOkOrElse(any -> isNoted = true, why -> refusal = Optional.of(why));
                then.run();
            });
        }
    }
}
