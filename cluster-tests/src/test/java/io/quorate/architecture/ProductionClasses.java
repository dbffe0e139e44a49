/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.architecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.regex.Pattern;

/** The classes that are shipped. Read once: all rules look at the same ones. */
final class ProductionClasses {
    /**
     * The generated classes are nearly half of all code, and would fill the heap. A rule sees a use of them without
     * reading them. Their own dependencies show in the interfaces of messages and in the services, which are read.
     */
    private static final Pattern UNREAD =
            Pattern.compile(".*/io/quorate/(internal/)?v1/[^/]+(?<!OrBuilder|Grpc)\\.class");

    static final JavaClasses ALL = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            // The simulated disk travels in a test jar, which the option above does not recognise.
            .withImportOption(location -> !location.contains("-tests.jar") && !location.contains("/test-classes/"))
            .withImportOption(location -> !location.contains("/io/quorate/testsupport/"))
            .withImportOption(location -> !location.matches(UNREAD))
            .importPackages("io.quorate");

    private ProductionClasses() {}
}
