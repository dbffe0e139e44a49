/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * A record pattern lists all components, so one more breaks a program's source although every method remains. Run with
 * {@code -Dreleased.record=true} to add the records of a new release to the list.
 */
@DisplayName("A public record of a release")
class ReleasedRecordsTest {
    private static final Path RECORDED = Path.of("src/test/resources/released/records.txt");

    private static final TreeSet<String> TODAY = new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .withImportOption(location -> !location.contains("/internal/"))
                    .importPackages(
                            "io.quorate.client",
                            "io.quorate.raft",
                            "io.quorate.logstore",
                            "io.quorate.wire",
                            "io.quorate.testkit")
                    .stream()
                    .filter(JavaClass::isRecord)
                    .map(JavaClass::reflect)
                    .filter(ReleasedRecordsTest::canBeNamed)
                    .map(ReleasedRecordsTest::describe)
                    .collect(Collectors.toCollection(TreeSet::new));

    private static boolean canBeNamed(Class<?> type) {
        return type == null || (Modifier.isPublic(type.getModifiers()) && canBeNamed(type.getEnclosingClass()));
    }

    private static String describe(Class<?> record) {
        return Stream.of(record.getRecordComponents())
                .map(component -> component.getGenericType().getTypeName() + " " + component.getName())
                .collect(Collectors.joining(", ", record.getName() + "(", ")"));
    }

    private static List<String> changed(TreeSet<String> records) throws IOException {
        return Files.readAllLines(RECORDED).stream()
                .filter(line -> !records.contains(line))
                .toList();
    }

    @Test
    @DisplayName("keeps its components, in their order")
    void kept() throws IOException {
        if (Boolean.getBoolean("released.record")) {
            TreeSet<String> all = new TreeSet<>(Files.readAllLines(RECORDED));
            all.addAll(TODAY);
            Files.write(RECORDED, all);
        }

        assertEquals(
                List.of(), changed(TODAY), "put what a record must gain beside it: a method, or a new final class");
    }

    @Test
    @DisplayName("is reported as changed if it gains a component")
    void grown() throws IOException {
        String header = "io.quorate.wire.RecordHeader(java.lang.String name, byte[] value)";
        TreeSet<String> records = new TreeSet<>(TODAY);
        records.remove(header);
        records.add(header.replace(")", ", int flags)"));

        assertEquals(List.of(header), changed(records));
    }
}
