/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.stub.ClientCalls;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.WithQuorate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("A tool without .proto files")
@WithQuorate
@Timeout(120)
class ReflectionTest {
    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"v1", "v1alpha"})
    @DisplayName("gets them from a node through gRPC reflection")
    void files(String version, TestCluster cluster) throws Exception {
        // The two versions differ only in their names.
        var method = ServerReflectionGrpc.getServerReflectionInfoMethod().toBuilder()
                .setFullMethodName("grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo")
                .build();
        var request = ServerReflectionRequest.newBuilder()
                .setFileContainingSymbol("quorate.v1.LogService.Append")
                .build();
        ManagedChannel channel = ManagedChannelBuilder.forTarget(cluster.node(1).address())
                .usePlaintext()
                .build();
        try {
            var files = ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, request)
                    .getFileDescriptorResponse();

            assertEquals(
                    "quorate/v1/log_service.proto",
                    FileDescriptorProto.parseFrom(files.getFileDescriptorProto(0))
                            .getName());
        } finally {
            channel.shutdownNow();
        }
    }
}
