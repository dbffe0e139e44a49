/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * Adds the credentials to the calls of one TLS channel.
 *
 * <p>A stream may outlive the token or certificate with which it began, and the node then ends it. If the files have
 * been renewed meanwhile, the caller sees a broken connection in place of that refusal, and so tries again.
 */
final class Login implements ClientInterceptor {
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private final Keyring keyring;
    private final TlsMaterial material;
    private final Executor callbacks;

    /**
     * @param material  with which the channel was made
     * @param callbacks the executor of the channel
     */
    Login(Keyring keyring, TlsMaterial material, Executor callbacks) {
        this.keyring = keyring;
        this.material = material;
        this.callbacks = callbacks;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        // A blocking stub brings an executor of its own, and wakes up only for tasks there.
        Executor executor = Objects.requireNonNullElse(options.getExecutor(), callbacks);
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(Listener<R> listener, Metadata headers) {
                Optional<String> sent = keyring.authorization();
                sent.ifPresent(value -> headers.put(AUTHORIZATION, value));
                super.start(awareOfRenewal(listener, sent, executor), headers);
            }
        };
    }

    private <R> ClientCall.Listener<R> awareOfRenewal(
            ClientCall.Listener<R> listener, Optional<String> sent, Executor executor) {
        return new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onClose(Status status, Metadata trailers) {
                if (status.getCode() == Status.Code.UNAUTHENTICATED) {
                    keyring.refresh().whenCompleteAsync((done, late) -> refused(status, trailers), executor);
                } else {
                    listener.onClose(status, trailers);
                }
            }

            private void refused(Status status, Metadata trailers) {
                if (keyring.material() == material && keyring.authorization().equals(sent)) {
                    listener.onClose(status, trailers);
                } else {
                    listener.onClose(
                            Status.UNAVAILABLE.withDescription("the credentials were renewed during the call"),
                            new Metadata());
                }
            }
        };
    }
}
