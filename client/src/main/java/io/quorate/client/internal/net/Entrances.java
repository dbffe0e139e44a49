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
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Chooses the bootstrap address at which a client that lets nodes forward opens its next connection. It takes the one
 * that has answered last, and goes on to the next when a call does not get through there. Thread-safe.
 */
final class Entrances {
    private final List<HostAndPort> all;
    private final AtomicInteger preferred = new AtomicInteger();

    Entrances(List<String> bootstrap) {
        this.all = bootstrap.stream().distinct().map(HostAndPort::parse).toList();
    }

    HostAndPort preferred() {
        return all.get(preferred.get());
    }

    /** Learns from the calls of a channel to this address. */
    ClientInterceptor watch(HostAndPort address) {
        return new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                    @Override
                    public void start(Listener<R> listener, Metadata headers) {
                        super.start(watching(address, listener), headers);
                    }
                };
            }
        };
    }

    private <R> ClientCall.Listener<R> watching(HostAndPort address, ClientCall.Listener<R> listener) {
        return new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onClose(Status status, Metadata trailers) {
                onEnded(address, status, trailers);
                super.onClose(status, trailers);
            }
        };
    }

    private void onEnded(HostAndPort address, Status status, Metadata trailers) {
        int index = all.indexOf(address);
        if (index < 0 || status.getCode() == Status.Code.CANCELLED) {
            return;
        }
        if (status.isOk()) {
            preferred.set(index);
        } else if (Failure.of(status, trailers).isTransport()) {
            preferred.compareAndSet(index, (index + 1) % all.size());
        }
    }
}
