/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.SourcePositions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.lang.model.element.Modifier;

/** Says where the fields and methods of a source file are. */
final class SourceOutline {
    private static final Pattern CALLS_CONSTRUCTOR = Pattern.compile("\\b(this|super)\\(");

    /** The characters from {@code start} to before {@code end}. */
    record Span(int start, int end) {}

    /**
     * @param owner the names of the classes around it
     * @param body empty unless it has a body that may stand in a branch of an {@code if}
     */
    record Member(String owner, String name, boolean cannotOverride, Span whole, Optional<Span> body) {}

    final String text;

    /** By signature, in the order of the text. */
    final Map<String, Member> members = new LinkedHashMap<>();

    /** By owner: where its closing brace is. */
    final Map<String, Integer> ends = new LinkedHashMap<>();

    private final CompilationUnitTree unit;
    private final SourcePositions positions;

    SourceOutline(String text, CompilationUnitTree unit, SourcePositions positions) {
        this.text = text;
        this.unit = unit;
        this.positions = positions;
        unit.getTypeDecls().forEach(type -> add("", type));
    }

    private void add(String owner, Tree tree) {
        if (tree instanceof ClassTree type) {
            String name = owner + type.getSimpleName() + ".";
            ends.put(name, spanOf(type).end() - 1);
            type.getMembers().forEach(member -> add(name, member));
        } else if (tree instanceof MethodTree method) {
            String name = method.getName() + "()";
            Optional<Span> body = Optional.ofNullable(method.getBody())
                    .map(this::spanOf)
                    .filter(span -> !CALLS_CONSTRUCTOR.matcher(textOf(span)).find());
            members.put(
                    owner + name + method.getParameters(),
                    new Member(owner, name, cannotOverride(method.getModifiers()), spanOf(method), body));
        } else if (tree instanceof VariableTree field) {
            String name = field.getName().toString();
            members.put(
                    owner + name,
                    new Member(owner, name, cannotOverride(field.getModifiers()), spanOf(field), Optional.empty()));
        }
    }

    private static boolean cannotOverride(ModifiersTree modifiers) {
        return modifiers.getFlags().contains(Modifier.PRIVATE)
                || modifiers.getFlags().contains(Modifier.STATIC);
    }

    private Span spanOf(Tree tree) {
        return new Span((int) positions.getStartPosition(unit, tree), (int) positions.getEndPosition(unit, tree));
    }

    String textOf(Span span) {
        return text.substring(span.start(), span.end());
    }

    /** The private or static members with a new name. The original code cannot use them. */
    List<Member> addedTo(SourceOutline original) {
        return members.values().stream()
                .filter(member -> member.cannotOverride()
                        && original.members.values().stream()
                                .noneMatch(known -> known.name().equals(member.name())))
                .toList();
    }

    /** Whether all that differs from the original is in bodies and in added members. */
    boolean hasShapeOf(SourceOutline original) {
        return shapeWithout(addedTo(original)).equals(original.shapeWithout(List.of()));
    }

    private String shapeWithout(List<Member> added) {
        StringBuilder shape = new StringBuilder();
        int at = 0;
        for (Member member : members.values()) {
            Optional<Span> hidden = added.contains(member) ? Optional.of(member.whole()) : member.body();
            if (hidden.isPresent()) {
                shape.append(text, at, hidden.get().start());
                at = hidden.get().end();
            }
        }
        return shape.append(text.substring(at)).toString().replaceAll("\\s+", "");
    }
}
