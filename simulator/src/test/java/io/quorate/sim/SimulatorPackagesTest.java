/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("architecture")
@DisplayName("The packages of the simulator")
class SimulatorPackagesTest {
    @Test
    @DisplayName("form no cycle")
    void noCycles() {
        slices().matching("io.quorate.(**)")
                .should()
                .beFreeOfCycles()
                .check(new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .importPackages("io.quorate.sim"));
    }
}
