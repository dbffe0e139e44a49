/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.io;

import java.nio.file.Path;
import java.util.List;

/** A simulated or real disk whose files a test can change behind the back of the code under test. */
public interface TamperableDisk extends Disk {
    byte[] contents(Path path);

    /** Durably creates a file or replaces its bytes. Open handles see the change. */
    void plant(Path path, byte[] contents);

    /** Flips the bits of {@code mask} in one byte, durably. */
    default void corrupt(Path path, int position, int mask) {
        byte[] contents = contents(path);
        contents[position] ^= (byte) mask;
        plant(path, contents);
    }

    /** Durably removes a file. */
    void lose(Path path);

    /** Cuts the power now. A real disk cannot, and loses nothing. */
    void crash();

    /** Returns the disk for the next run. Without a {@link #crash} this models a killed process. */
    TamperableDisk reopen();

    @Override
    List<String> list(Path directory);
}
