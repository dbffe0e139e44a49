/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.cluster.security.AuditEvent.Outcome;
import io.quorate.node.cluster.security.Resource;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.v1.AddAclsRequest;
import io.quorate.v1.CreateTokenResponse;
import io.quorate.v1.RemoveAclsRequest;
import java.util.List;

/** Reports one administrative request to the audit log when its outcome is known, even if its client has gone. */
final class AdminAction {
    /** The fields that name the object of a request. */
    private static final List<String> OBJECTS = List.of("topic", "group", "user");

    /** The registry stores a fast hash of a request with its password. Only the request's id keeps that from being guessed. */
    private static final List<String> SECRETS = List.of("password", "secret", "request_id");

    /** The audit log keeps less than this, and printing is work for the event loop. */
    private static final int MAX_PRINTED_BYTES = 16 << 10;

    private final Caller caller;
    private final Message request;

    /** A part of the response that belongs into the log. */
    private String result = "";

    AdminAction(Caller caller, Message request) {
        this.caller = caller;
        this.request = request;
    }

    void onResponse(Object response) {
        if (response instanceof CreateTokenResponse created) {
            result = " id: \"" + created.getToken().getId() + "\"";
        }
    }

    /** The arguments of a failed request are left out: they may be invalid because they are a misplaced secret. */
    void onClosed(Status status, Metadata trailers) {
        if (status.isOk()) {
            if (!caller.isHandedOn()) {
                report(Outcome.DONE);
            }
            return;
        }
        Reason reason =
                ErrorMapping.refusalOf(status, trailers).map(Refusal::reason).orElse(Reason.INTERNAL);
        if (reason == Reason.LEADERSHIP_LOST || reason == Reason.INTERNAL) {
            report(Outcome.UNKNOWN);
        } else if (!caller.isHandedOn()
                && reason != Reason.NOT_LEADER
                && reason != Reason.NO_LEADER
                && reason != Reason.QUOTA_EXCEEDED) {
            caller.audit(Outcome.FAILED, user(), reason == Reason.INVALID_ARGUMENT ? "" : object(), reason.name());
        }
    }

    private void report(Outcome outcome) {
        parts().forEach(part -> caller.audit(outcome, user(), object(), (print(part) + result).strip()));
    }

    /** Each rule gets an event of its own, so that a long list cannot hide one. */
    private List<? extends Message> parts() {
        if (request instanceof AddAclsRequest add) {
            return add.getAclsList();
        }
        return request instanceof RemoveAclsRequest remove ? remove.getAclsList() : List.of(request);
    }

    private String user() {
        return caller.user().orElse("");
    }

    private String object() {
        for (String kind : OBJECTS) {
            FieldDescriptor field = request.getDescriptorForType().findFieldByName(kind);
            if (field != null) {
                Object name = request.getField(field);
                return kind + " \"" + (name.equals("") && kind.equals("user") ? user() : name) + "\"";
            }
        }
        return Resource.CLUSTER.label();
    }

    private static String print(Message arguments) {
        Message shown = withoutSecrets(arguments);
        return shown.getSerializedSize() <= MAX_PRINTED_BYTES
                ? TextFormat.printer()
                        .emittingSingleLine(true)
                        .printToString(shown)
                        .strip()
                : shown.getSerializedSize() + " bytes of arguments";
    }

    /** Drops unknown fields too. They may be secrets of a newer client, or padding that hides the arguments. */
    private static Message withoutSecrets(Message arguments) {
        try {
            Message.Builder known =
                    DiscardUnknownFieldsParser.wrap(arguments.getParserForType())
                            .parseFrom(arguments.toByteString())
                            .toBuilder();
            known.getDescriptorForType().getFields().stream()
                    .filter(field -> SECRETS.contains(field.getName()))
                    .forEach(known::clearField);
            return known.build();
        } catch (InvalidProtocolBufferException impossible) {
            throw new IllegalStateException("cannot parse a message that was just encoded", impossible);
        }
    }
}
