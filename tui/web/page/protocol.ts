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
}

export interface Entry {
  kind: "run" | "lesson" | "assignment";
  name: string;
  title: string;
}

export interface Settings {
  token: string;
  name: string;
  seed: string;
  set: string[];
  bugs: string[];
  offeredBugs: [id: string, summary: string][];
  parts: string[];
}

/** A run or lesson that has been opened. */
export interface About {
  title: string;
  about: string;
  notice?: string | null;
  settings?: Settings;
}

export type Input =
  | { do: "key"; key: string }
  | { do: "paste"; text: string }
  | { do: "mouse"; x: number; y: number; button: number }
  | { do: "tick" | "undo" | "heal" }
  | { do: "go"; to: string }
  | { do: "play"; nanos: number }
  | { do: "crash" | "restart"; node: number }
  | { do: "cut"; one: number; other: number }
  | { do: "drop"; message: string }
  | { do: "ask"; node: number; operation: string };

export interface SimNode {
  id: number;
  isUp: boolean;
  isPaused: boolean;
  leads: boolean;
  role: string;
  epoch: string;
  timers: [name: string, due: number][];
}

export interface Message {
  address: string;
  from: number;
  to: number;
  kind: string;
  payload: string;
  sent: number;
  /** Null while the message is held. */
  arrives: number | null;
}

/** The world at the cursor. Times are nanoseconds. */
export interface World {
  nodes: SimNode[];
  messages: Message[];
  cuts: [from: number, to: number][];
  /** Requests that clients have made in this run. Null if it has no clients. */
  operations: string[] | null;
}

/** All that the page shows of an open run. */
export interface Frame {
  screen: string;
  /** Null if there are too many nodes. */
  picture: World | null;
  figures: string[];
  narration: string | null;
  violation: string | null;
  cursor: number;
  time: number;
  last: number;
  /** The time of the next event, if it has been made. */
  next: number | null;
  outcome: { verdict: string; digest: string } | null;
  plan: string | null;
  canUndo: boolean;
  needsTicks: boolean;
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
}

export interface Results {
  points: number;
  possible: number;
  requirements: Requirement[];
}

/** Each request with its arguments and its reply. */
export interface Requests {
  list: [object, Entry[]];
  run: [Link, About];
  lesson: [{ name: string }, About];
  show: [{ inputs: Input[]; size: [number, number]; isPlaying: boolean }, Frame];
  assignment: [{ name: string }, Assignment];
  test: [Work, Results];
  debug: [{ work: Work; token: string; saved: [path: string, text: string] | null }, About];
  "hand-in": [Work, string];
}

/** What the worker tells the page. Each request ends with one of the first three. */
export type Report =
  | { do: "reply"; value: unknown }
  | { do: "refuse"; problem: string }
  | { do: "panic"; text: string }
  | { do: "progress"; text: string }
  | { do: "download"; name: string; text: string };

/** What the module asks of Python. */
export type PythonCall =
  | { do: "write"; files: Record<string, string> }
  | { do: "start"; arguments: string[]; modules: Record<string, string> }
  | { do: "exchange"; process: number; lines: string; millis: number }
  | { do: "end"; process: number };
