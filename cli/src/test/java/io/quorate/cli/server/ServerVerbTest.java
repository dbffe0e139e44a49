/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Properties;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("A server")
class ServerVerbTest {
    /** Java 25 describes itself with the first text if its cache is whole, and with the second if that is truncated. */
    @ParameterizedTest(name = "the launcher says \"{0}\", and Java \"{1}\"")
    @CsvSource({
        "given,'mixed mode, sharing',false",
        "given,mixed mode,true",
        "outdated,'mixed mode, sharing',true",
        "'',mixed mode,false"
    })
    @DisplayName("warns if a cache was made for it, but Java does not use it")
    void lostCache(String launcher, String java, boolean warns) {
        Properties system = new Properties();
        system.setProperty("quorate.aot", launcher);
        system.setProperty("java.vm.info", java);

        assertEquals(warns, ServerVerb.hasLostCache(system));
    }
}
