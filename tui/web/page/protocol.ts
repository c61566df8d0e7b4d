// What the page and the module say to each other. `../src` reads and writes the same shapes.

/** The parameters of an address that names a run. */
export interface Link {
  run: string;
  scenario?: string | undefined;
  plan?: string | undefined;
  seed?: string | undefined;
  set: string[];
  bug: string[];
  at?: string | undefined;
  predict?: boolean;
}

/** The parameters of an address that names a lesson. */
export interface LessonLink {
  name: string;
  /** From 0. */
  step: number;
  plan?: string | undefined;
  at?: number | undefined;
}

export interface Entry {
  kind: "lesson" | "play" | "story" | "more" | "assignment";
  name: string;
  title: string;
}

export interface Topic {
  title: string;
  summary: string;
  entries: Entry[];
}

export interface Setting {
  key: string;
  label: string;
  choices: { label: string; overrides: string[] }[];
  current: number;
}

export interface Settings {
  token: string;
  name: string;
  seed: string;
  set: string[];
  bugs: string[];
  offeredBugs: [id: string, summary: string][];
  parts: string[];
  named: Setting[];
}

/** A run or lesson that has been opened. */
export interface About {
  title: string;
  about: string;
  notice?: string | null;
  settings?: Settings;
}

export type Reply = "shown" | { node: number } | { choice: number } | { number: number };

/** How far a student has come in a lesson. */
export interface Progress {
  /** One for each step. */
  replies: (Reply | null)[];
  hints: number;
}

export type Input =
  | { do: "key"; key: string }
  | { do: "paste"; text: string }
  | { do: "mouse"; x: number; y: number; button: number }
  | { do: "tick" | "halt" | "run-on" | "undo" | "hint" }
  | { do: "go"; to: string }
  | { do: "play"; nanos: number }
  | { do: "landmark" | "event"; forward: boolean }
  | { do: "crash" | "restart" | "pause" | "resume" | "isolate"; node: number }
  | { do: "fire"; node: number; timer: string }
  | { do: "partition"; side: number[] }
  | { do: "cut"; one: number; other: number }
  | { do: "heal"; cut: number | null }
  | { do: "drop" | "delay" | "duplicate" | "deliver"; message: string }
  | { do: "ask"; node: number | null; operation: string }
  | { do: "menu"; node: number | null }
  | { do: "choose"; entry: number | null }
  | { do: "step"; to: number }
  | { do: "answer"; reply: Reply };

export type Send = (input: Input) => void;
/** A tone is a class of `style/base.css`. */
export type Cell = [text: string, tone: string];
export type Pair = [from: number, to: number];

export interface SimNode {
  id: number;
  isDown: boolean;
  isPaused: boolean;
  role: string;
  /** What the node counts as in a crowd. */
  state: string;
  tone: string;
  timers: [kind: string, due: number][];
  /** Its place on the ring, clockwise from the top, from 0 to 1. */
  position: number | null;
  badge: [name: string, value: number] | null;
  tier: [rank: number, name: string] | null;
  votes: [won: number, sought: number] | null;
  queue: number;
}

export interface Message {
  address: string;
  from: number;
  to: number;
  label: string;
  payload: string;
  tone: string;
  isResponse: boolean;
  /** Whether it only repeats an earlier one, as a heartbeat does. */
  isRoutine: boolean;
  sent: number;
  /** Null while the message is held. */
  arrives: number | null;
}

export interface Client {
  name: string;
  request: string | null;
  response: string | null;
  /** The node that it waits for. */
  node: number | null;
}

export interface Cut {
  /** Its place among the interventions. Null for all other cuts together. */
  id: number | null;
  pairs: Pair[];
}

/** The world at the cursor. Times are nanoseconds. */
export interface World {
  layout: "circle" | "ring" | "tiers" | "grid";
  nodes: SimNode[];
  /** The number of nodes that are not drawn. */
  omitted: number;
  leader: number | null;
  messages: Message[];
  clients: Client[];
  links: Pair[];
  cuts: Cut[];
  edges: [...Pair, Cell][];
  /** A link with the tone `bad` is blocked. */
  linkStates: [...Pair, Cell][];
  hops: [...Pair, Cell][];
  caption: string | null;
  marks: [position: number, Cell][];
}

export interface Strip {
  name: string;
  first: number;
  slots: ([...Cell, stage: string] | null)[];
}

export interface TableRow {
  id: number;
  isDown: boolean;
  columns: [heading: string, Cell][];
  beliefs: [node: string, Cell][];
  strips: Strip[];
  /** More text for the boxes of the first strip, by their numbers. */
  details: Record<number, string>;
}

export interface Table {
  rows: TableRow[];
  /** The heading of the rows' beliefs. */
  beliefs: string | null;
  /** What a box with details contains. */
  boxLegend: string | null;
  pointers: [name: string, node: number, box: number][];
  legend: [stage: string, words: string][];
}

export interface Chart {
  title: string;
  /** The heights up to the cursor, from 0 to 100. The axis has room for 100 of them. */
  heights: number[];
  end: string;
}

export interface DiagramEvent {
  number: number;
  node: number | null;
  text: string;
  /** A word for a fault, a new role or a request. */
  label: Cell | null;
  arrow: { from: number; sentAt: number; kind: string; tone: string; isResponse: boolean; isLost: boolean } | null;
  /** The receivers of the messages that were lost at once. */
  lost: number[];
  down: number[];
}

export interface Lesson {
  progress: Progress;
  step: number;
  steps: number;
  text: string[];
  points: string[];
  pane: string | null;
  question: {
    kind: "thought" | "node" | "number" | "choice";
    ask: string[];
    choices: string[];
    result: {
      isRight: boolean | null;
      given: string | null;
      answer: string | null;
      why: string[];
      source: string;
    } | null;
  } | null;
  task: {
    score: [right: number, answered: number];
    /** The number of questions that were skipped, or whose answer was only shown. */
    unanswered: number;
    hints: string[];
    hasHint: boolean;
    notYet: string | null;
    done: { event: number | null; why: string[]; source: string } | null;
  } | null;
}

export interface Narration {
  /** Null unless it is a headline, at which playing rests. */
  event: number | null;
  lines: [when: string, text: string][];
  isOld: boolean;
  /** Whether the next step skips routine work. */
  announcesJump: boolean;
}

export interface Standing {
  kind: "open" | "safe" | "stalled" | "missed" | "violated" | "unknown";
  title: string;
  why: string[];
}

export interface Outcome {
  verdict: string;
  digest: string;
  standing: Standing;
  numbers: { label: string; text: string }[];
}

export type Offer = [label: string, operation: string];

/** The optional parts of a frame that the page has open. */
export interface Wanted {
  /** The columns and lines of the terminal. */
  size: [number, number] | null;
  node: number | null;
  hasDiagram: boolean;
  isPlaying: boolean;
}

/** All that the page shows of an open run. */
export interface Frame {
  /** Only after the debugger has changed a setting. */
  about: About | null;
  screen: string | null;
  picture: World;
  table: Table;
  chart: Chart | null;
  diagram: DiagramEvent[] | null;
  card: { row: TableRow; state: [field: string, value: string][]; requests: Offer[] } | null;
  menu: { title: string; entries: [place: number, text: string][] } | null;
  lesson: Lesson | null;
  history: string[];
  /** Null if the run has no clients. */
  requests: Offer[] | null;
  narration: Narration | null;
  standing: Standing;
  /** The bars of each track, from one event to another. */
  timeline: { from: number; until: number; tone: string; title: string }[][];
  cursor: number;
  time: number;
  last: number;
  /** The time of the next event, if it has been made. */
  next: number | null;
  /** The time of the next event that changes the picture. */
  wake: number | null;
  isAtEnd: boolean;
  canRunOn: boolean;
  isEndless: boolean;
  hasLeaders: boolean;
  outcome: Outcome | null;
  plan: string | null;
  canUndo: boolean;
  needsTicks: boolean;
  isDebuggerPlaying: boolean;
  hasMouse: boolean;
  hasStopped: boolean;
  isClosed: boolean;
  copied: string | null;
  problem: string | null;
}

export interface Assignment {
  title: string;
  handout: string;
  files: Record<string, string>;
  library: Record<string, string>;
  hints: Record<string, [level: string, text: string][]>;
}

export interface Work {
  assignment: string;
  files: Record<string, string>;
  hints: Record<string, number>;
}

export interface Failure {
  sentence: string;
  facts: string[];
  story: string[];
  token: string | null;
  saved: { path: string; text: string; token: string } | null;
}

export interface Requirement {
  outcome: {
    name: string;
    title: string;
    points: number;
    possible: number;
    verdict: string;
    failure: Failure | null;
    next: string | null;
  };
  tried: string;
  isSlip: boolean;
  /** A free hint, if those of the requirement are about another rule. */
  hintOfRule: string | null;
  /** The last lines that the nodes printed in the failing run. */
  printed: string[];
}

export interface Results {
  points: number;
  possible: number;
  requirements: Requirement[];
}

/** Each request with its arguments and its reply. */
export interface Requests {
  list: [object, { topics: Topic[]; assignments: Entry[] }];
  search: [{ query: string }, Entry[]];
  measure: [object, Outcome | null];
  run: [Link, About];
  check: [Link, null];
  lesson: [LessonLink & { progress: Progress | undefined }, About];
  show: [{ inputs: Input[] } & Wanted, Frame];
  assignment: [{ name: string }, Assignment];
  test: [Work, Results];
  debug: [{ work: Work; token: string; saved: [path: string, text: string] | null }, About];
  "hand-in": [Work, string];
}

/** What the worker tells the page. Each request ends with one of the first four. */
export type Report =
  | { do: "reply"; value: unknown }
  | { do: "refuse"; problem: string }
  | { do: "panic"; text: string }
  | { do: "not-loaded"; what: string }
  // A handler of Python begins, and may take so long. `returned` follows when it has ended.
  | { do: "handling"; millis: number }
  | { do: "returned" }
  | { do: "progress"; text: string }
  | { do: "download"; name: string; text: string };

/** What the module asks of Python. */
export type PythonCall =
  | { do: "write"; files: Record<string, string> }
  | { do: "start"; arguments: string[]; modules: Record<string, string> }
  | { do: "exchange"; process: number; lines: string; millis: number }
  | { do: "end"; process: number };
