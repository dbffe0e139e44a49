/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.data.SchemaOptions;
import io.quorate.node.protocol.schemas.Encoder;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options with which records that have a schema are printed as JSON. */
final class DecodeOptions {
    @Option(
            names = "--decode",
            description = "Print keys and values in Avro, Protobuf or JSON Schema as JSON. --registry and --schema-file"
                    + " imply it. A record that cannot be decoded keeps its bytes, and a warning has the reason.")
    private boolean decode;

    @Mixin
    private final SchemaOptions schemas = new SchemaOptions();

    boolean isOn() {
        return decode || schemas.namesFile() || schemas.namesRegistry();
    }

    /** Empty if records keep their bytes. */
    Optional<RecordDecoder> decoder(CliContext context, String topic, boolean hasKeySubject) {
        schemas.requireSchemaForMessage(false, false);
        schemas.requireSchemaForMessage(true, hasKeySubject);
        return isOn()
                ? Optional.of(new RecordDecoder(topic, schemas.decoder(context), context.terminal()))
                : Optional.empty();
    }

    Optional<Encoder> keyEncoder(CliContext context, @Nullable String subject) {
        return schemas.encoder(context, true, subject);
    }
}
