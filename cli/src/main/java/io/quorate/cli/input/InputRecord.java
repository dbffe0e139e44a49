/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import io.quorate.client.LogRecord;
import java.util.OptionalInt;

/**
 * A record, and its place in the input.
 *
 * @param partition that it has in the topic from which it is copied
 * @param line      in which it begins, from 1 in each file
 */
public record InputRecord(LogRecord record, OptionalInt partition, long line) {
    public InputRecord(LogRecord record, long line) {
        this(record, OptionalInt.empty(), line);
    }
}
