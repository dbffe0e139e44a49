/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What must a disk be able to do?
 *
 * <p>Read {@link io.quorate.logstore.io.Disk} and {@link io.quorate.logstore.io.DiskFile} first, then
 * {@link io.quorate.logstore.io.DurableFile}. {@link io.quorate.logstore.io.NioDisk} is the real file system.
 * {@link io.quorate.logstore.io.OpenLogs} closes the files of logs that are not used.
 */
@NullMarked
package io.quorate.logstore.io;

import org.jspecify.annotations.NullMarked;
