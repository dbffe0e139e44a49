/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import io.quorate.kafka.wire.Request;
import io.quorate.kafka.wire.Steps;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.security.Resource;
import io.quorate.node.door.access.Action;
import io.quorate.node.door.access.Grant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** Passes the door with those topics of a request that the caller may use. Kafka refuses each other topic by itself. */
final class AllowedTopics {
    private AllowedTopics() {}

    /**
     * Enters once if all topics are allowed. Otherwise it asks the door about each, so that each refusal is audited.
     *
     * @param action must not be one whose outcome is audited
     * @param then gets the topics that were not refused
     */
    static <T> void enter(
            Request<?> request,
            Function<Stream<String>, Action> action,
            Set<String> topics,
            Function<Set<String>, Grant.Work<T>> work,
            BiConsumer<Set<String>, Result<T>> then) {
        Grant.Work<T> whole = work.apply(topics);
        Steps.apart(
                request,
                () -> request.enter(action.apply(topics.stream()), whole, first -> {
                    if (!deniesTopic(first)) {
                        Steps.apart(request, () -> then.accept(topics, first));
                        return;
                    }
                    Set<String> allowed = new LinkedHashSet<>(topics);
                    Steps.<String, Boolean>fewAtOnce(
                            request,
                            List.copyOf(topics),
                            (topic, done) -> request.<Boolean>enter(
                                    action.apply(Stream.of(topic)),
                                    (grant, answer) -> answer.accept(new Result.Ok<>(true)),
                                    verdict -> done.accept(deniesTopic(verdict) && allowed.remove(topic))),
                            asked -> request.enter(
                                    action.apply(allowed.stream()),
                                    work.apply(allowed),
                                    result -> then.accept(allowed, result)));
                }));
    }

    private static boolean deniesTopic(Result<?> result) {
        return result instanceof Result.Refused<?> refused && deniesTopic(refused.refusal());
    }

    static boolean deniesTopic(Refusal refusal) {
        return refusal.reason() == Refusal.Reason.PERMISSION_DENIED
                && Resource.Kind.TOPIC.label().equals(refusal.metadata().get("resource"));
    }
}
