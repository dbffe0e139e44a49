/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.util.Objects.requireNonNull;

import io.quorate.cli.append.AppendVerb;
import io.quorate.cli.archive.ArchiveVerb;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Durations;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import io.quorate.cli.bench.BenchVerb;
import io.quorate.cli.cert.CertVerb;
import io.quorate.cli.cluster.ClusterVerb;
import io.quorate.cli.cluster.HealthVerb;
import io.quorate.cli.completion.CompletionVerb;
import io.quorate.cli.completion.NamesVerb;
import io.quorate.cli.context.ContextVerb;
import io.quorate.cli.context.LoginVerb;
import io.quorate.cli.context.LogoutVerb;
import io.quorate.cli.deadletter.DeadLettersVerb;
import io.quorate.cli.dev.DevVerb;
import io.quorate.cli.events.EventsVerb;
import io.quorate.cli.explain.ExplainVerb;
import io.quorate.cli.group.GroupVerb;
import io.quorate.cli.link.LinkVerb;
import io.quorate.cli.log.LogVerb;
import io.quorate.cli.nodes.ClusterInitVerb;
import io.quorate.cli.nodes.ClusterResizeVerb;
import io.quorate.cli.nodes.ClusterRestartVerb;
import io.quorate.cli.nodes.ClusterSettingsVerb;
import io.quorate.cli.nodes.NodeVerb;
import io.quorate.cli.nodes.RebalanceVerb;
import io.quorate.cli.output.Terminal;
import io.quorate.cli.output.Terminal.ReaderGoneException;
import io.quorate.cli.queue.QueueVerb;
import io.quorate.cli.read.GetVerb;
import io.quorate.cli.read.ReadVerb;
import io.quorate.cli.read.TailVerb;
import io.quorate.cli.recover.RecoverVerb;
import io.quorate.cli.security.AclVerb;
import io.quorate.cli.security.IssuerVerb;
import io.quorate.cli.security.NamespaceVerb;
import io.quorate.cli.security.QuotaVerb;
import io.quorate.cli.security.SecurityVerb;
import io.quorate.cli.security.TokenVerb;
import io.quorate.cli.security.UserVerb;
import io.quorate.cli.server.ServerVerb;
import io.quorate.cli.support.SupportVerb;
import io.quorate.cli.topic.TopicVerb;
import io.quorate.cli.transaction.TransactionVerb;
import io.quorate.client.QuorateException;
import io.quorate.node.text.Suggestion;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Builds the tree of all verbs, runs one, and prints its error. */
final class CommandTree {
    /** By name, in the order of the help. */
    private static final Map<String, Function<CliContext, Verb>> VERBS = verbs();

    /** These tell of the other verbs, or prepare for them. */
    private static final Set<String> NEED_ALL = Set.of("completion", "training");

    /** The verbs of other logs. They are no aliases, because options such as -k mean something else there. */
    private static final Map<String, String> CALLED_HERE = Map.of(
            "produce", "quorate append TOPIC writes records; --key and --key-field give them keys",
            "consume", "quorate read TOPIC prints records, quorate tail TOPIC new ones; --group reads as a member");

    /** Each noun takes both words of these pairs. */
    private static final Map<String, String> SYNONYMS =
            Map.of("add", "create", "create", "add", "remove", "delete", "delete", "remove");

    private final Terminal terminal;
    private final CommandLine root;
    private final List<String> arguments;

    CommandTree(CliContext context, List<String> arguments) {
        this.terminal = context.terminal();
        this.arguments = asVerbs(arguments);
        this.root = build(context, this.arguments);
    }

    /** All verbs. */
    static CommandLine build(CliContext context) {
        return build(context, List.of());
    }

    private static CommandLine build(CliContext context, List<String> arguments) {
        CommandLine root = new CommandLine(new QuorateCommand(context));
        Collection<Function<CliContext, Verb>> makers = makers(arguments);
        String subverb = makers.size() == 1 && arguments.size() > 1 ? arguments.get(1) : "";
        makers.forEach(maker -> root.addSubcommand(withSubverbs(maker.apply(context), subverb)));
        root.registerConverter(Duration.class, new Durations());
        root.setCaseInsensitiveEnumValuesAllowed(true);
        root.setAbbreviatedOptionsAllowed(false);
        root.setUsageHelpAutoWidth(false);
        root.setUsageHelpWidth(100);
        root.setColorScheme(
                CommandLine.Help.defaultColorScheme(context.terminal().colour() ? Ansi.ON : Ansi.OFF));
        return root;
    }

    /**
     * The factory of the requested verb, or of all verbs if they are needed. Reading the annotations of all verbs takes
     * longer than most commands run, and would delay the start of a node.
     */
    private static Collection<Function<CliContext, Verb>> makers(List<String> arguments) {
        Function<CliContext, Verb> wanted = arguments.isEmpty() ? null : VERBS.get(arguments.get(0));
        return wanted == null || NEED_ALL.contains(arguments.get(0)) ? VERBS.values() : List.of(wanted);
    }

    /** Adds only the subverb of this name, for the same reason. Any other word needs them all: for the help, an alias or a hint. */
    private static CommandLine withSubverbs(Verb verb, String name) {
        List<Verb> all = verb.subverbs();
        List<Verb> named =
                all.stream().filter(below -> nameOf(below).equals(name)).toList();
        CommandLine line = new CommandLine(verb);
        for (Verb below : named.isEmpty() ? all : named) {
            String own = nameOf(below);
            line.addSubcommand(own, below, Stream.ofNullable(SYNONYMS.get(own)).toArray(String[]::new));
        }
        return line;
    }

    private static String nameOf(Verb verb) {
        return verb.getClass().getAnnotation(Command.class).name();
    }

    private static Map<String, Function<CliContext, Verb>> verbs() {
        Map<String, Function<CliContext, Verb>> verbs = new LinkedHashMap<>();
        verbs.put("server", ServerVerb::new);
        verbs.put("dev", DevVerb::new);
        verbs.put("append", AppendVerb::new);
        verbs.put("read", ReadVerb::new);
        verbs.put("tail", TailVerb::new);
        verbs.put("get", GetVerb::new);
        verbs.put("bench", BenchVerb::new);
        verbs.put("topic", TopicVerb::new);
        verbs.put("group", GroupVerb::new);
        verbs.put("queue", QueueVerb::new);
        verbs.put("transaction", TransactionVerb::new);
        verbs.put("dead-letters", DeadLettersVerb::new);
        verbs.put("link", LinkVerb::new);
        verbs.put(
                "cluster",
                context -> new ClusterVerb(
                        context,
                        List.of(
                                new ClusterInitVerb(context),
                                new ClusterSettingsVerb(context),
                                new ClusterRestartVerb(context),
                                new ClusterResizeVerb(context))));
        verbs.put("node", NodeVerb::new);
        verbs.put("rebalance", RebalanceVerb::new);
        verbs.put("cert", CertVerb::new);
        verbs.put("security", SecurityVerb::new);
        verbs.put("user", UserVerb::new);
        verbs.put("token", TokenVerb::new);
        verbs.put("issuer", IssuerVerb::new);
        verbs.put("acl", AclVerb::new);
        verbs.put("quota", QuotaVerb::new);
        verbs.put("namespace", NamespaceVerb::new);
        verbs.put("context", ContextVerb::new);
        verbs.put("login", LoginVerb::new);
        verbs.put("logout", LogoutVerb::new);
        verbs.put("log", LogVerb::new);
        verbs.put("archive", ArchiveVerb::new);
        verbs.put("recover", RecoverVerb::new);
        verbs.put("explain", ExplainVerb::new);
        verbs.put("events", EventsVerb::new);
        verbs.put("support", SupportVerb::new);
        verbs.put("health", HealthVerb::new);
        verbs.put("version", VersionVerb::new);
        verbs.put("completion", CompletionVerb::new);
        verbs.put("names", NamesVerb::new);
        verbs.put("training", TrainingVerb::new);
        return verbs;
    }

    /** Translates {@code --version} and {@code help VERB}, which other commands know, to verbs. */
    @SuppressWarnings("MixedMutabilityReturnType")
    private static List<String> asVerbs(List<String> arguments) {
        String first = arguments.isEmpty() ? "" : arguments.get(0);
        if (first.equals("--version") || first.equals("-V")) {
            return List.of("version");
        }
        if (first.equals("help")) {
            List<String> verb = new ArrayList<>(arguments.subList(1, arguments.size()));
            verb.add("--help");
            return verb;
        }
        return arguments;
    }

    int run() {
        StringWriter usage = new StringWriter();
        root.setOut(new PrintWriter(usage));
        root.setErr(new PrintWriter(terminal.err(), true, StandardCharsets.UTF_8));
        root.setParameterExceptionHandler((e, args) -> usageError(e));
        root.setExecutionExceptionHandler((e, line, result) -> failure(e, line));
        root.setExitCodeExceptionMapper(e -> ExitCode.FAILED);
        if (arguments.stream().anyMatch(CommandTree::isGarbled)) {
            return print(
                    "LOCALE",
                    "an argument has characters that the locale of this shell does not support: "
                            + String.join(" ", arguments),
                    "set LC_ALL=C.UTF-8, or another UTF-8 locale that is installed",
                    ExitCode.USAGE);
        }
        for (String word : arguments.subList(0, Math.min(arguments.size(), arguments.indexOf("topic") == 0 ? 2 : 1))) {
            String advice = CALLED_HERE.get(word);
            if (advice != null) {
                return print("USAGE", "there is no verb " + word, advice, ExitCode.USAGE);
            }
        }
        try {
            int exitCode = root.execute(ArgumentFiles.escaped(root, arguments));
            terminal.printHelp(usage.toString());
            terminal.flush();
            return exitCode;
        } catch (ReaderGoneException e) {
            return ExitCode.OK;
        } catch (UncheckedIOException e) {
            return print("IO", CliException.describe(requireNonNull(e.getCause())), "", ExitCode.FAILED);
        }
    }

    /** Whether an argument has bytes that are invalid in the encoding of the locale: Java replaces them by U+FFFD. */
    private static boolean isGarbled(String argument) {
        return argument.indexOf('\uFFFD') >= 0
                && !"UTF-8".equalsIgnoreCase(System.getProperty("sun.jnu.encoding", "UTF-8"));
    }

    private int usageError(ParameterException e) {
        // The parser's message would repeat the secret.
        if (arguments.stream().anyMatch(CommandTree::isOptionWithSecret)) {
            return print(
                    "USAGE",
                    "no option takes a password or token, since other users of this machine can see arguments",
                    "use --password-file, --new-password-file or --token-file, or set QUORATE_PASSWORD or QUORATE_TOKEN",
                    ExitCode.USAGE);
        }
        String command = e.getCommandLine().getCommandSpec().qualifiedName(" ");
        String suggestion = e instanceof UnmatchedArgumentException unmatched ? suggestionFor(unmatched) : "";
        return print("USAGE", e.getMessage(), suggestion + command + " --help shows how", ExitCode.USAGE);
    }

    private String suggestionFor(UnmatchedArgumentException unmatched) {
        // Without the "--" that a verb's synopsis has, the unknown option is probably one of the user's program.
        for (String synopsis :
                unmatched.getCommandLine().getCommandSpec().usageMessage().customSynopsis()) {
            if (synopsis.contains(" -- ") && !arguments.contains("--")) {
                return "write " + synopsis + "; ";
            }
        }
        CommandSpec command = unmatched.getCommandLine().getCommandSpec();
        String word = unmatched.getUnmatched().isEmpty()
                ? ""
                : unmatched.getUnmatched().getFirst();
        List<String> verbs = command.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(verb -> !verb.usageMessage().hidden())
                .map(CommandSpec::name)
                .distinct()
                .toList();
        if (unmatched.isUnknownOption()) {
            List<String> options = command.optionsMap().keySet().stream()
                    .filter(name -> name.startsWith("--"))
                    .toList();
            return word.startsWith("--") ? guess(word.replaceFirst("(?s)=.*", ""), options) : "";
        }
        if (command.parent() == null) {
            return guess(word, verbs);
        }
        // The most similar verb of a noun may be one that deletes, so the user chooses.
        return verbs.isEmpty() ? "" : "its verbs are " + String.join(", ", verbs) + "; ";
    }

    private static String guess(String word, List<String> names) {
        return Suggestion.similar(word, names)
                .map(name -> "did you mean " + name + "? ")
                .orElse("");
    }

    private static boolean isOptionWithSecret(String argument) {
        return argument.matches("(?s)--(password|new-password|token)(=.*)?");
    }

    private int failure(Exception e, CommandLine line) {
        if (e instanceof ReaderGoneException) {
            return ExitCode.OK;
        }
        flushQuietly();
        if (line.getCommand() instanceof Verb verb && verb.verbose()) {
            e.printStackTrace(terminal.err());
        }
        if (e instanceof CliException known) {
            return print(known.reason(), known.getMessage(), known.hint(), known.exitCode());
        }
        if (e instanceof QuorateException refused) {
            CliException known = CliException.of(refused);
            return print(known.reason(), known.getMessage(), known.hint(), known.exitCode());
        }
        if ((e instanceof UncheckedIOException ? e.getCause() : e) instanceof IOException io) {
            return print("IO", CliException.describe(io), "", ExitCode.FAILED);
        }
        return print("INTERNAL", e.toString(), "this is a bug; --verbose shows where", ExitCode.FAILED);
    }

    /** Prints the buffered output, which belongs before the error. */
    private void flushQuietly() {
        try {
            terminal.flush();
        } catch (ReaderGoneException | UncheckedIOException e) {
            // Ignored: the error that is about to be printed matters more.
        }
    }

    private int print(String reason, @Nullable String message, String hint, int exitCode) {
        terminal.error("error[" + reason + "]: " + terminal.withCommands(singleLine(message)));
        hint.lines().forEach(line -> terminal.error("hint: " + terminal.withCommands(line)));
        return exitCode;
    }

    private static String singleLine(@Nullable String message) {
        return message == null ? "" : message.strip().replaceAll("\\s*\\R\\s*", " · ");
    }

    @Command(
            name = "quorate",
            synopsisSubcommandLabel = "VERB",
            header = "A durable, replicated log.",
            description =
                    "Verbs ask the cluster of --bootstrap, --context, $QUORATE_BOOTSTRAP, ./quorate-dev, the current"
                            + " context or 127.0.0.1:7400 to 7402.",
            footer = {
                "",
                "Begin with: quorate dev",
                "Exit codes: 0 ok · 1 failed · 2 usage · 3 unhealthy · 4 not found · 5 precondition or fenced",
                "            6 unavailable or deadline · 7 denied · 130 interrupted"
            })
    static final class QuorateCommand extends VerbGroup {
        QuorateCommand(CliContext context) {
            super(context, "quorate --help lists them; quorate dev starts a cluster");
        }
    }
}
