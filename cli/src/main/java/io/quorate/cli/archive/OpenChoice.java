/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import io.quorate.cli.base.CliException;
import io.quorate.cli.output.TextBytes;
import io.quorate.node.archive.restore.ClusterRestore;
import io.quorate.node.archive.restore.RestoreRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** A way in which a restore would lose records, although no option has chosen that. The restore does not begin while one is left. */
record OpenChoice(String loss, String cure) {
    static List<OpenChoice> allOf(ClusterRestore restore, RestoreRequest request, boolean appliesRetention) {
        List<OpenChoice> choices = new ArrayList<>();
        if (!request.liftsRetention() && !appliesRetention) {
            RestorePlanText.listed(restore.topics().stream()
                            .filter(topic ->
                                    topic.isPastRetention() && !topic.state().isInternal())
                            .map(topic -> topic.state().name())
                            .toList())
                    .ifPresent(names -> choices.add(new OpenChoice(
                            "some restored records are older than the retention.ms of " + names,
                            "add --lift-retention to keep them, or --apply-retention to delete them at once")));
        }
        if (request.at().isEmpty() && !request.reach().isPastReceipt()) {
            restore.omission()
                    .or(() -> restore.passedOver().stream()
                            .findFirst()
                            .map(fault -> "a later receipt may be lost: "
                                    + TextBytes.printable(String.valueOf(fault.getMessage()))))
                    .ifPresent(loss -> choices.add(new OpenChoice(
                            loss,
                            "add --past-receipt to take all that is archived, or --at "
                                    + RestorePlanText.time(restore.order().getAtMs()) + " to give up the rest")));
        }
        if (!request.reach().acceptsLoss()) {
            restore.doubts()
                    .forEach(doubt -> choices.add(new OpenChoice(doubt, "add --accept-loss to restore this time")));
        }
        return choices;
    }

    static CliException refusal(List<OpenChoice> choices) {
        return CliException.precondition(
                "CHANGE_REFUSED",
                choices.stream().map(OpenChoice::loss).collect(Collectors.joining("; and ")),
                choices.stream().map(OpenChoice::cure).distinct().collect(Collectors.joining("; and ")));
    }
}
