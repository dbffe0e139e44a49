/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.io.TamperableDisk;
import io.quorate.logstore.io.Volumes;
import io.quorate.logstore.sim.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Makes empty disks in any {@link Place}, and closes the files that a test has left open on real ones. */
final class Disks implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
    private final Volumes volumes = new Volumes();
    private final List<VolumeDisk> inUse = new ArrayList<>();

    TamperableDisk in(Place place) {
        if (place.volume().isEmpty()) {
            return new SimulatedDisk(1);
        }
        try {
            inUse.add(new VolumeDisk(volumes.directoryOn(place.volume().get()), place.directIo()));
            return inUse.get(inUse.size() - 1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        volumes.beforeAll(context);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        inUse.forEach(VolumeDisk::reopen);
        inUse.clear();
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        volumes.afterAll(context);
    }
}
