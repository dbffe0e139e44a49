/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.function.ObjIntConsumer;
import javax.security.auth.Subject;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelMetadataRegistry;
import org.apache.kafka.common.network.ConnectionMode;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.PlaintextChannelBuilder;
import org.apache.kafka.common.network.SaslChannelBuilder;
import org.apache.kafka.common.network.SslChannelBuilder;
import org.apache.kafka.common.network.TransportLayer;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.authenticator.SaslClientAuthenticator;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

/** Sets up TLS and the login of each connection, and shows the size of each response before it takes memory. */
final class Channels implements ChannelBuilder {
    /** Gets a connection's id and a size in bytes. It throws to end the connection. */
    private final ObjIntConsumer<String> sizeCheck;

    private final ChannelBuilder kafka;

    Channels(SourceFile file, LogContext log, ObjIntConsumer<String> sizeCheck) {
        this.sizeCheck = sizeCheck;
        Properties given = file.clientProperties();
        AbstractConfig config =
                new AbstractConfig(new ConfigDef().withClientSslSupport().withClientSaslSupport(), given, false);
        Map<String, Object> settings = new HashMap<>(config.originals());
        settings.putAll(config.values());
        SecurityProtocol protocol =
                SecurityProtocol.forName(given.getProperty(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG));
        this.kafka = switch (protocol) {
            case PLAINTEXT -> new PlaintextChannelBuilder(null);
            case SSL -> new SslChannelBuilder(ConnectionMode.CLIENT, null, false);
            case SASL_PLAINTEXT, SASL_SSL ->
                new Logins(protocol, given.getProperty(SaslConfigs.SASL_MECHANISM), settings, log);
        };
        kafka.configure(settings);
    }

    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public KafkaChannel buildChannel(
            String id, SelectionKey key, int maxBytes, MemoryPool shared, ChannelMetadataRegistry registry) {
        return kafka.buildChannel(id, key, maxBytes, new CheckedMemory(id), registry);
    }

    @Override
    public void close() {
        kafka.close();
    }

    private final class CheckedMemory implements MemoryPool {
        private final String id;

        CheckedMemory(String id) {
            this.id = id;
        }

        @Override
        public ByteBuffer tryAllocate(int sizeBytes) {
            sizeCheck.accept(id, sizeBytes);
            return ByteBuffer.allocate(sizeBytes);
        }

        @Override
        public void release(ByteBuffer buffer) {}

        @Override
        public long size() {
            return Long.MAX_VALUE;
        }

        @Override
        public long availableMemory() {
            return Long.MAX_VALUE;
        }

        @Override
        public boolean isOutOfMemory() {
            return false;
        }
    }

    /**
     * Kafka's login takes memory for any size that it reads, and asks no pool. At a wrong port, it would read "HTTP" as 1.2 GB. So
     * its transport checks each buffer of four bytes, in which the login reads a size.
     */
    private final class Logins extends SaslChannelBuilder {
        Logins(SecurityProtocol protocol, String mechanism, Map<String, Object> settings, LogContext log) {
            super(
                    ConnectionMode.CLIENT,
                    Map.of(mechanism, JaasContext.loadClientContext(settings)),
                    protocol,
                    null,
                    false,
                    mechanism,
                    null,
                    null,
                    null,
                    Time.SYSTEM,
                    log,
                    null);
        }

        @Override
        protected SaslClientAuthenticator buildClientAuthenticator(
                Map<String, ?> settings,
                AuthenticateCallbackHandler callbacks,
                String id,
                String host,
                String service,
                TransportLayer transport,
                Subject subject) {
            InvocationHandler checking = (proxy, method, arguments) -> {
                Object result;
                try {
                    result = method.invoke(transport, arguments);
                } catch (InvocationTargetException failed) {
                    throw Objects.requireNonNull(failed.getCause());
                }
                if (method.getName().equals("read")
                        && arguments[0] instanceof ByteBuffer read
                        && read.capacity() == Integer.BYTES
                        && !read.hasRemaining()) {
                    sizeCheck.accept(id, read.getInt(0));
                }
                return result;
            };
            TransportLayer checked = (TransportLayer) Proxy.newProxyInstance(
                    TransportLayer.class.getClassLoader(), new Class<?>[] {TransportLayer.class}, checking);
            return super.buildClientAuthenticator(settings, callbacks, id, host, service, checked, subject);
        }
    }
}
