/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.architecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

/** Every class that is shipped, generated code included. Read once: all rules look at the same ones. */
final class ProductionClasses {
    static final JavaClasses ALL = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            // The simulated disk travels in a test jar, which the option above does not recognise.
            .withImportOption(location -> !location.contains("-tests.jar") && !location.contains("/test-classes/"))
            .withImportOption(location -> !location.contains("/io/quorate/testsupport/"))
            .importPackages("io.quorate");

    private ProductionClasses() {}
}
