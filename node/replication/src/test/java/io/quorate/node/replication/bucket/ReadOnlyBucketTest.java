/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.bucket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A bucket that is opened only to read")
class ReadOnlyBucketTest {
    /** The methods that were called on the real bucket. */
    private final List<String> calls = new ArrayList<>();

    private final Bucket reader = new ReadOnlyBucket((Bucket) Proxy.newProxyInstance(
            Bucket.class.getClassLoader(), new Class<?>[] {Bucket.class}, (proxy, method, values) -> {
                calls.add(method.getName());
                return null;
            }));

    @Test
    @DisplayName("refuses each change before it reaches the store")
    void changes() {
        assertThrows(BucketException.class, () -> reader.put("a"));
        assertThrows(BucketException.class, () -> reader.copy("a", "b"));
        assertThrows(BucketException.class, () -> reader.delete(List.of("a")));

        assertEquals(List.of(), calls);
    }

    @Test
    @DisplayName("lists only objects, because a list of uploads needs a further right")
    void lists() {
        reader.list("folder/", "");

        assertEquals(List.of("listObjects"), calls);
    }
}
