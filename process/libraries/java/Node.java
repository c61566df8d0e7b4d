import static java.nio.charset.StandardCharsets.UTF_8;
import java.io.*;
import java.lang.reflect.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import java.util.stream.*;

/** A node for Orrery and Maelstrom. Every start creates a new object. Static fields outlive a run, so avoid them. */
public abstract class Node {
    /** A message that has arrived. Its values are Map, List, String, Long, BigInteger, Double, Boolean or null. */
    public static final class Message {
        public final String src, type;
        public final Map<String, Object> body;
        Message(String src, Map<String, Object> body) { this.src = src; this.body = body; this.type = get("type"); }
        public <T> T get(String key) { return field(body, key); }
        @Override public String toString() { return body + " from " + src; }
    }

    private static final PrintStream OUT = new PrintStream(new FileOutputStream(FileDescriptor.out));
    static { System.setOut(System.err); } // Standard output belongs to the protocol.
    /** The number of the current event in a replay, for the conditions of breakpoints. */
    public static long replayEvent;

    protected String id, role = "";
    protected List<String> nodeIds, peers;
    protected Object config;
    protected long restarts, epoch;
    protected Duration now = Duration.ZERO; // The node's clock at the start of this turn.
    protected final Random random = new Random() {
        @Override
        protected int next(int bits) {
            hasDrawn = true;
            return super.next(bits);
        }
    };
    private boolean hasDrawn;
    private final StringBuilder lines = new StringBuilder();
    private final Map<String, Consumer<Message>> calls = new HashMap<>();
    private final Map<String, Long> deadlines = new HashMap<>();
    private List<String> names; // A copy of nodeIds, which a subclass may change.
    private String reportedRole = "";
    private long reportedEpoch, lastId;
    private boolean turns;

    /** Handles a start or a restart. The journal has the records that the disk kept. */
    protected void onStart(List<Object> journal) {}
    /** Handles a message from a node. Replies to {@link #rpc} go to their callbacks instead. */
    protected void onMessage(Message message) {}
    protected void onRequest(Message request) { replyError(request, 10, "this node does not support " + request.type); }
    protected void onTimer(String name) {}
    protected void onConnection(String peer, boolean connected) {}
    /** Returns the state that the debugger shows. */
    public Object show() { return this; }
    /** Returns the subclass's whole state, or null if it cannot. {@link #load} gets it back as a JSON value. */
    public Object save() { return null; }
    public void load(Object saved) {}

    /** Builds a body from its type, followed by keys and values in turn. */
    public static Map<String, Object> body(String type, Object... pairs) { return with(Map.of("type", type), pairs); }
    /** Reads a key of a JSON object as the type that the caller expects. */
    @SuppressWarnings("unchecked")
    public static <T> T field(Object object, String key) { return (T) ((Map<?, ?>) object).get(key); }

    public final void send(String dest, Map<String, ?> body) {
        if (!turns && dest.equals("orrery")) return;
        if (turns && !"orrery".equals(dest)) checkMessage(dest, body);
        Json.quote(id, lines.append("{\"src\":"));
        Json.quote(dest, lines.append(",\"dest\":"));
        Json.write(body, lines.append(",\"body\":"), new ArrayList<>()).append("}\n");
    }
    public final void reply(Message request, Map<String, ?> body) {
        Objects.requireNonNull(request, "reply needs the Message that it answers, not null");
        send(request.src, request.get("msg_id") == null ? body : with(body, "in_reply_to", request.get("msg_id")));
    }
    public final void replyError(Message request, int code, String text) {
        reply(request, body("error", "code", code, "text", text));
    }
    /** Sends a request. The callback gets the first reply, or error 0 after a timeout other than zero. */
    public final void rpc(String dest, Map<String, ?> body, Consumer<Message> callback, Duration timeout) {
        String name = "rpc:" + ++lastId;
        calls.put(name, reply -> {
            if (reply != null && !timeout.isZero()) cancelTimer(name);
            callback.accept(reply != null ? reply : new Message(dest, body("error", "code", 0L, "text", "timeout")));
        });
        send(dest, with(body, "msg_id", lastId));
        if (!timeout.isZero()) setTimer(name, timeout);
    }
    /** Sets a timer that fires once, or moves it. Names that start with "rpc:" are reserved. */
    public final void setTimer(String name, Duration after) {
        if (turns) Objects.requireNonNull(name, "the name of a timer must be a string, not null");
        if (turns) send("orrery", body("set_timer", "name", name, "after", Math.max(0, after.toNanos())));
        else deadlines.put(name, now.plus(after).toNanos());
    }
    public final void cancelTimer(String name) {
        if (turns) send("orrery", body("cancel_timer", "name", name));
        else deadlines.remove(name);
    }
    public final void append(Object record) { send("orrery", body("append", "record", record)); }
    public final void checkpoint(List<?> records) { send("orrery", body("checkpoint", "records", records)); }
    /** Makes later messages and writes wait until the journal is durable. */
    public final void sync() { send("orrery", body("sync")); }
    public final void note(String name, Object... pairs) { send("orrery", with(body("note", pairs), "name", name)); }

    /** Runs the node until its input ends. */
    public static void run(Supplier<? extends Node> create) {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            // Orrery keeps only the end of a long output, which would lose the name of a StackOverflowError.
            error.setStackTrace(Stream.of(error.getStackTrace()).limit(50).toArray(StackTraceElement[]::new));
            error.printStackTrace();
            System.exit(1);
        });
        var inputs = new BufferedReader(new InputStreamReader(input(), UTF_8)).lines().iterator();
        var inbox = new LinkedBlockingQueue<Optional<Object>>();
        Node node = null;
        while ((node == null || node.turns) && inputs.hasNext()) {
            Object line = new Json(inputs.next()).read();
            String title = field(line, "title");
            if (title != null) {
                replayEvent = field(line, "event");
                System.err.println(title);
            }
            var message = new Message(field(line, "src"), field(line, "body"));
            if (message.type.equals("init") && message.src.startsWith("c")) (node = create.get()).start(line, message);
            else if (node != null) node.turn(line);
            else inbox.add(Optional.of(line)); // In real time, a peer's message can overtake init.
        }
        if (node != null && !node.turns) node.runInRealTime(inputs, inbox);
        System.exit(0);
    }

    /** Standard input, or the file that `orrery replay --debug` has written. */
    private static InputStream input() {
        String path = System.getenv("ORRERY_REPLAY");
        try {
            return path == null ? System.in : new FileInputStream(path);
        } catch (FileNotFoundException error) { throw new UncheckedIOException(error); }
    }

    private void checkMessage(String dest, Map<String, ?> body) {
        Objects.requireNonNull(body, "a message needs a body, not null");
        if (names.contains(dest)) {
            if (body.get("type") == null) {
                String text = Json.text(body, new ArrayList<>());
                throw new IllegalArgumentException("a body needs a string as its \"type\", but this one is " + text);
            }
        } else if (dest == null || !dest.matches("c\\d+|\\w+-kv|lin-tso")) {
            String text = Json.text(dest, new ArrayList<>());
            throw new IllegalArgumentException("the destination must be one of " + names + ", not " + text);
        }
    }

    private void runInRealTime(Iterator<String> inputs, BlockingQueue<Optional<Object>> inbox) {
        new Thread(() -> {
            inputs.forEachRemaining(text -> inbox.add(Optional.of(new Json(text).read())));
            inbox.add(Optional.empty());
        }).start();
        while (true) {
            String next = deadlines.keySet().stream().min(Comparator.comparing(deadlines::get)).orElse(null);
            long wait = next == null ? Long.MAX_VALUE : deadlines.get(next) - System.nanoTime();
            if (wait <= 0) turn(Map.of("src", "orrery", "body", body("timer", "name", next)));
            try {
                Optional<Object> line = inbox.poll(wait, TimeUnit.NANOSECONDS);
                if (line != null) line.ifPresentOrElse(this::turn, () -> System.exit(0));
            } catch (InterruptedException stop) { return; }
        }
    }

    private void start(Object line, Message init) {
        turns = init.body.containsKey("turns");
        id = init.get("node_id");
        nodeIds = init.get("node_ids");
        names = new ArrayList<>(nodeIds);
        peers = nodeIds.stream().filter(other -> !other.equals(id)).collect(Collectors.toList());
        config = init.body.getOrDefault("config", Map.of());
        restarts = (Long) init.body.getOrDefault("restarts", 0L);
        // Each start has its own range of ids. Maelstrom does not count restarts, so the clock separates them there.
        lastId = turns ? restarts * 1_000_000_000 : System.currentTimeMillis() * 1000;
        begin(line);
        if (!turns) reply(init, body("init_ok"));
        onStart(init.body.containsKey("journal") ? init.get("journal") : List.of());
        boolean saves = Stream.of(getClass().getMethods())
                .noneMatch(m -> m.getDeclaringClass() == Node.class && Set.of("save", "load").contains(m.getName()));
        var features = List.of("reuse", "show", "batch", "drew", "save").subList(0, saves ? 5 : 4);
        end(init.src, body("init_ok", "in_reply_to", init.get("msg_id"), "turns", 1, "features", features));
    }

    private void begin(Object line) {
        Long nanos = field(line, "now"), draw = field(line, "draw");
        if (!turns || nanos != null) now = Duration.ofNanos(turns ? nanos : System.nanoTime());
        if (draw != null) random.setSeed(draw);
    }

    private void turn(Object line) {
        begin(line);
        var message = new Message(field(line, "src"), field(line, "body"));
        Object inReplyTo = message.get("in_reply_to");
        var done = body("turn_ok");
        if (message.src.equals("orrery")) onEvent(message, done);
        else if (message.src.startsWith("c")) onRequest(message);
        else if (inReplyTo == null) onMessage(message);
        else if (calls.containsKey("rpc:" + inReplyTo)) calls.remove("rpc:" + inReplyTo).accept(message);
        else System.err.println("no call waits for this reply, so it is dropped");
        end("orrery", done);
    }

    private void end(String dest, Map<String, Object> done) {
        if (!role.equals(reportedRole) || epoch != reportedEpoch) done.put("epoch", reportedEpoch = epoch);
        if (!role.equals(reportedRole)) done.put("role", reportedRole = role);
        if (hasDrawn) done.put("drew", true);
        hasDrawn = false;
        if (turns) send(dest, done);
        System.err.flush();
        OUT.write(lines.toString().getBytes(UTF_8), 0, lines.length()); // The lines are ASCII.
        lines.setLength(0);
    }

    private void onEvent(Message event, Map<String, Object> done) {
        if (event.type.equals("timer")) {
            String name = event.get("name");
            deadlines.remove(name);
            if (calls.containsKey(name)) calls.remove(name).accept(null);
            else onTimer(name);
        } else if (event.type.equals("connected") || event.type.equals("disconnected")) {
            onConnection(event.get("peer"), event.type.equals("connected"));
        } else if (event.type.equals("show")) {
            try { // Looking at a node must not change the run, so its state is encoded where a failure is caught.
                done.put("state", new Json(Json.text(show(), new ArrayList<>())).read());
            } catch (RuntimeException error) { done.put("state", Map.of("error", "show threw " + error.getClass())); }
        } else if (event.type.equals("save") && calls.isEmpty()) {
            Object saved = save();
            if (saved != null) done.put("saved", Map.of("role", role, "epoch", epoch, "id", lastId, "node", saved));
        } else if (event.type.equals("load")) {
            role = field(event.get("saved"), "role");
            epoch = field(event.get("saved"), "epoch");
            lastId = field(event.get("saved"), "id");
            calls.clear();
            load(field(event.get("saved"), "node"));
        }
    }

    private static Map<String, Object> with(Map<String, ?> map, Object... pairs) {
        var result = new TreeMap<String, Object>(map);
        for (int i = 0; i < pairs.length; i += 2) {
            if (!(pairs[i] instanceof String) || i + 1 == pairs.length) {
                String text = Json.text(pairs, new ArrayList<>());
                throw new IllegalArgumentException("after the type, write a key before each value, not " + text);
            }
            result.put((String) pairs[i], pairs[i + 1]);
        }
        return result;
    }

    /** Reads well-formed JSON, and writes any object in a form that is the same in every process. */
    private static final class Json {
        private final String text;
        private int at;
        Json(String text) { this.text = text; }

        Object read() {
            if (take('"')) return readString();
            if (take('{')) {
                var map = new TreeMap<String, Object>();
                while (!take('}')) map.put((String) read(), read());
                return map;
            } else if (take('[')) {
                var list = new ArrayList<Object>();
                while (!take(']')) list.add(read());
                return list;
            }
            int start = at;
            while (at < text.length() && ",]} \t".indexOf(text.charAt(at)) < 0) at++;
            String word = text.substring(start, at);
            if (Character.isLetter(word.charAt(0))) return word.equals("null") ? null : Boolean.valueOf(word);
            try { return Long.valueOf(word); } catch (NumberFormatException notLong) { /* See below. */ }
            return word.matches("-?\\d+") ? new java.math.BigInteger(word) : Double.valueOf(word);
        }

        private boolean take(char expected) {
            while (",: \t".indexOf(text.charAt(at)) >= 0) at++;
            if (text.charAt(at) != expected) return false;
            at++;
            return true;
        }

        private String readString() {
            var out = new StringBuilder();
            for (char c = text.charAt(at++); c != '"'; c = text.charAt(at++)) {
                if (c != '\\') out.append(c);
                else if (text.charAt(at++) == 'u') out.append((char) Integer.parseInt(text, at, at += 4, 16));
                else out.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(text.charAt(at - 1))));
            }
            return out.toString();
        }

        static StringBuilder quote(String text, StringBuilder out) {
            out.append('"');
            for (char c : text.toCharArray()) {
                if (c < ' ' || c > '~' || c == '"' || c == '\\') out.append(String.format("\\u%04x", (int) c));
                else out.append(c);
            }
            return out.append('"');
        }

        static String text(Object value, List<Object> path) { return write(value, new StringBuilder(), path) + ""; }

        static StringBuilder write(Object value, StringBuilder out, List<Object> path) {
            if (value == null || value instanceof Boolean) return out.append(value);
            if (value instanceof Number && Double.isFinite(((Number) value).doubleValue())) return out.append(value);
            boolean isText = value instanceof CharSequence || value instanceof Number || value instanceof Character
                    || value instanceof Enum || value instanceof Duration || value instanceof UUID;
            if (isText) return quote(value.toString(), out);
            for (Object parent : path) if (parent == value || path.size() > 100) return quote("<nested>", out);
            boolean isList = value instanceof Collection || value.getClass().isArray();
            boolean isOpaque = !isList && !(value instanceof Map) && value.getClass().getClassLoader() == null;
            if (isOpaque) return quote("<" + value.getClass().getSimpleName().split("\\$")[0] + ">", out);
            path.add(value);
            int start = out.append(isList ? '[' : '{').length();
            if (isList) items(value, path).forEach(item -> write(item, out, path).append(','));
            else fields(value, path).forEach((key, item) -> write(item, quote(key, out).append(':'), path).append(','));
            path.remove(path.size() - 1);
            out.setLength(Math.max(start, out.length() - 1)); // This drops the last comma.
            return out.append(isList ? ']' : '}');
        }

        private static Stream<?> items(Object value, List<Object> path) {
            if (value instanceof Set) {
                var byNumber = Comparator.comparingDouble(v -> v instanceof Number ? ((Number) v).doubleValue() : 0);
                return ((Set<?>) value).stream().sorted(byNumber.thenComparing(item -> text(item, path)));
            }
            if (value instanceof Collection) return ((Collection<?>) value).stream();
            return IntStream.range(0, Array.getLength(value)).mapToObj(i -> Array.get(value, i));
        }

        private static Map<String, Object> fields(Object value, List<Object> path) {
            var map = new TreeMap<String, Object>();
            if (value instanceof Map) {
                ((Map<?, ?>) value).forEach((k, item) -> map.put(k instanceof String ? k + "" : text(k, path), item));
                return map;
            }
            for (Class<?> c = value.getClass(); c != Node.class && c.getClassLoader() != null; c = c.getSuperclass()) {
                for (Field f : c.getDeclaredFields()) {
                    if (Modifier.isStatic(f.getModifiers()) || f.isSynthetic() || !f.trySetAccessible()) continue;
                    try {
                        map.putIfAbsent(f.getName(), f.get(value));
                    } catch (IllegalAccessException error) { throw new IllegalStateException(error); }
                }
            }
            return map;
        }
    }
}
