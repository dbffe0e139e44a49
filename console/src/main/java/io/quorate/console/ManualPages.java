/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.console;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.commonmark.Extension;
import org.commonmark.ext.gfm.tables.TableBlock;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.ext.heading.anchor.HeadingAnchorExtension;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.parser.Parser;
import org.commonmark.renderer.html.HtmlRenderer;
import org.commonmark.renderer.text.TextContentRenderer;

/**
 * Renders the manual as HTML. A page keeps its path and its name, such as {@code docs/guides/tls.md}. So its links stay
 * as they are, and a path that a message names opens below {@code /console/}.
 */
public final class ManualPages {
    private static final List<String> SERVED = List.of("docs", "README.md", "CHANGELOG.md", "SECURITY.md");
    private static final Pattern WITH_SCHEME = Pattern.compile("[a-z][a-z0-9+.-]*:.*");

    private static final List<Extension> EXTENSIONS =
            List.of(TablesExtension.create(), HeadingAnchorExtension.create());
    private static final Parser PARSER = Parser.builder().extensions(EXTENSIONS).build();
    private static final HtmlRenderer RENDERER = HtmlRenderer.builder()
            .extensions(EXTENSIONS)
            .escapeHtml(true)
            .attributeProviderFactory(context -> ManualPages::adjust)
            .build();

    private static final String FRAME = """
            <!doctype html>
            <html lang="en">
              <head>
                <meta charset="utf-8" />
                <meta name="viewport" content="width=device-width, initial-scale=1" />
                <title>{title} · Quorate</title>
                <link rel="icon" href="{console}icon.svg" />
                <link rel="stylesheet" href="{console}css/tokens.css" />
                <link rel="stylesheet" href="{console}css/manual.css" />
              </head>
              <body>
                <nav aria-label="Manual">
                  <a href="{console}docs/README.md">Manual of Quorate {version}</a>
                  <a href="{console}docs/guides/troubleshooting.md">Troubleshooting</a>
                  <a href="{console}">Console</a>
                </nav>
                <main>
            {content}    </main>
              </body>
            </html>
            """;

    private ManualPages() {}

    /** The arguments are the root of the source tree, the folder of the console's files, and the version. */
    public static void main(String[] arguments) throws IOException {
        Path root = Path.of(arguments[0]).toRealPath();
        for (String served : SERVED) {
            try (Stream<Path> files =
                    Files.find(root.resolve(served), Integer.MAX_VALUE, (file, kind) -> kind.isRegularFile())) {
                for (Path file : files.toList()) {
                    Path name = root.relativize(file);
                    Path target = Path.of(arguments[1]).resolve(name);
                    Files.createDirectories(target.getParent());
                    if (name.toString().endsWith(".md")) {
                        Files.writeString(target, render(name, Files.readString(file), arguments[2]));
                    } else {
                        Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
                    }
                }
            }
        }
    }

    /** @param name the page's path in the source tree */
    static String render(Path name, String markdown, String version) {
        Node page = PARSER.parse(markdown);
        page.accept(new AbstractVisitor() {
            @Override
            public void visit(HtmlBlock block) {
                if (block.getLiteral().startsWith("<!--")) {
                    block.unlink();
                }
            }

            @Override
            public void visit(Link link) {
                String path = link.getDestination().replaceFirst("#.*", "");
                Path target = name.resolveSibling(path).normalize();
                if (!path.isEmpty() && !WITH_SCHEME.matcher(path).matches() && !isServed(target)) {
                    link.setDestination("");
                    link.setTitle(target + " in the source tree");
                }
            }
        });
        String title = TextContentRenderer.builder().build().render(page.getFirstChild());
        return FRAME.replace("{console}", "./" + "../".repeat(name.getNameCount() - 1))
                .replace("{version}", version)
                .replace("{title}", title.strip().replace("&", "&amp;").replace("<", "&lt;"))
                .replace("{content}", RENDERER.render(page));
    }

    private static boolean isServed(Path name) {
        return SERVED.stream().anyMatch(name::startsWith);
    }

    private static void adjust(Node node, String tag, Map<String, String> attributes) {
        attributes.remove("href", "");
        // They scroll sideways on a narrow screen, which must work from the keyboard too.
        if (tag.equals("pre") || node instanceof TableBlock) {
            attributes.put("tabindex", "0");
        }
    }
}
