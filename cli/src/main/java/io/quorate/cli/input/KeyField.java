/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import io.quorate.client.LogRecord;
import org.jspecify.annotations.Nullable;

/**
 * The field or column that has the key of each record.
 *
 * @param optional whether a record may lack it, and then has no key
 */
record KeyField(String name, boolean optional) {
    /** @param key null if the record has none */
    LogRecord record(byte @Nullable [] key, byte[] value, long line) {
        if (key == null && !optional) {
            throw new BadInputException(
                    line,
                    "has no value for the key field " + BadInputException.quote(name),
                    "mend the name or the line; --allow-missing-key appends such records without a key");
        }
        return key == null ? LogRecord.of(value) : LogRecord.of(key, value);
    }
}
