/** Finds the pipelines of a shell script whose quotes and expansions have been scanned. Pure. */

/** One unquoted character, or a whole quoted text, expansion, here-document marker or `(…)`. */
export interface Piece {
  readonly from: number;
  readonly to: number;
  /** The pieces between the parentheses of `(…)`. */
  readonly inner?: readonly Piece[] | undefined;
}

export interface Command {
  readonly from: number;
  readonly to: number;
  /** The first word that is no assignment. */
  readonly name: string;
  readonly isSimple: boolean;
}

export interface Pipeline {
  readonly from: number;
  readonly to: number;
  readonly commands: readonly Command[];
}

interface Token {
  readonly from: number;
  readonly to: number;
  readonly text: string;
  readonly isOperator: boolean;
  /** The contents of a word that starts with `(`. */
  readonly inner?: readonly Piece[] | undefined;
}

const OPERATOR = /^(?:;;&?|;&|&&|\|[|&]?|&(?!>)|[;)\n])/;
const CLOSERS = new Map([
  ['{', '}'],
  ['if', 'fi'],
  ['while', 'done'],
  ['until', 'done'],
  ['for', 'done'],
  ['select', 'done'],
]);
/** The reserved words that a command follows. */
const BEFORE_COMMAND = /^(?:!|then|else|elif|do)$/;
const AFTER_COMMAND = /^(?:\}|fi|done|esac|then|else|elif|do)$/;
const ENDS_CASE_ITEM = /^(?:;;&?|;&|esac)$/;

/**
 * Returns the foreground pipelines of two or more commands, inner ones first. Returns none if a compound command is not
 * closed, which the shell reports itself.
 */
export function findPipelines(script: string, pieces: readonly Piece[]): readonly Pipeline[] {
  const parser = new Parser(script, tokensOf(script, pieces));
  parser.list(() => false);
  return parser.isComplete ? parser.pipelines : [];
}

function tokensOf(script: string, pieces: readonly Piece[]): readonly Token[] {
  const tokens: Token[] = [];
  for (const { from, to, inner } of pieces) {
    const last = tokens.at(-1);
    if (last !== undefined && from < last.to) continue;
    const text = script.slice(from, to);
    const word = last?.isOperator === false && last.to === from ? last : undefined;
    const continuesRedirection = word !== undefined && /^[<>][&|]$/.test(script.slice(from - 1, to));
    const [operator] = continuesRedirection ? [] : (OPERATOR.exec(script.slice(from, from + 3)) ?? []);
    const isBlank = /^[ \t]$/.test(text) || (word === undefined && text === '\\\n');
    if (operator !== undefined) tokens.push({ from, to: from + operator.length, text: operator, isOperator: true });
    else if (isBlank) continue;
    else if (word === undefined) tokens.push({ from, to, text, isOperator: false, inner });
    else tokens[tokens.length - 1] = { ...word, to, text: word.text + text };
  }
  return tokens;
}

class Parser {
  readonly pipelines: Pipeline[] = [];
  isComplete = true;
  readonly #script: string;
  readonly #tokens: readonly Token[];
  #at = 0;

  constructor(script: string, tokens: readonly Token[]) {
    this.#script = script;
    this.#tokens = tokens;
  }

  get #text(): string | undefined {
    return this.#tokens[this.#at]?.text;
  }

  get #isAtWord(): boolean {
    return this.#tokens[this.#at]?.isOperator === false;
  }

  /** Reads commands up to the token that ends the list, or to the end. */
  list(isEnd: (text: string) => boolean): void {
    while (this.#text !== undefined && !isEnd(this.#text)) {
      if (!this.#isAtWord || BEFORE_COMMAND.test(this.#text)) this.#at += 1;
      else this.#pipeline();
    }
  }

  #pipeline(): void {
    const first = this.#command();
    const commands = [first];
    while (this.#text === '|' || this.#text === '|&') {
      this.#at += 1;
      this.#skipLineBreaks();
      commands.push(this.#command());
    }
    // `$!` must remain the last command of a background pipeline.
    if (commands.length > 1 && this.#text !== '&')
      this.pipelines.push({ from: first.from, to: commands.at(-1)?.to ?? first.to, commands });
  }

  #command(): Command {
    const start = this.#at;
    if (!this.#isAtWord) this.isComplete = false;
    if (this.#text === 'time') this.#at += 1;
    const isSimple = !this.#compound();
    while (this.#isAtWord && (isSimple || !AFTER_COMMAND.test(this.#text ?? ''))) this.#at += 1;
    const words = this.#tokens.slice(start, this.#at);
    const name = words.find(({ text }) => !/^\w+=/.test(text))?.text ?? '';
    return { from: words[0]?.from ?? 0, to: words.at(-1)?.to ?? 0, name, isSimple };
  }

  /** Reads a compound command or the definition of a function. Returns false if none starts here. */
  #compound(): boolean {
    const { text = '', inner } = this.#tokens[this.#at] ?? {};
    const closer = CLOSERS.get(text);
    if (inner !== undefined) {
      this.pipelines.push(...findPipelines(this.#script, inner));
      this.#at += 1;
    } else if (closer !== undefined) {
      const hasVariable = text === 'for' || text === 'select';
      this.#at += hasVariable ? 2 : 1;
      this.list((next) => next === closer);
      this.#skipPast(closer);
    } else if (text === '[[') this.#skipPast(']]');
    else if (text === 'case') this.#case();
    else return this.#function();
    return true;
  }

  #function(): boolean {
    const head = this.#tokens.slice(this.#at, this.#at + 3).map(({ text }) => text);
    const [header] = /^(?:(?:function )?[\w.:-]+ ?\(\)\{?|function [\w.:-]+)(?= )/.exec(head.join(' ')) ?? [];
    if (header === undefined) return false;
    this.#at += header.split(' ').length;
    if (header.endsWith('{')) {
      this.list((next) => next === '}');
      this.#skipPast('}');
      return true;
    }
    this.#skipLineBreaks();
    this.#compound();
    return true;
  }

  #case(): void {
    this.#skipPast('in');
    this.#skipLineBreaks();
    while (this.#text !== undefined && this.#text !== 'esac') {
      const isPatternEnclosed = this.#tokens[this.#at]?.inner !== undefined;
      if (isPatternEnclosed) this.#at += 1;
      else this.#skipPast(')');
      this.list((next) => ENDS_CASE_ITEM.test(next));
      if (!this.#isAtWord) this.#at += 1;
      this.#skipLineBreaks();
    }
    this.#skipPast('esac');
  }

  #skipLineBreaks(): void {
    while (this.#text === '\n') this.#at += 1;
  }

  #skipPast(text: string): void {
    while (this.#text !== undefined && this.#text !== text) this.#at += 1;
    if (this.#text === undefined) this.isComplete = false;
    this.#at += 1;
  }
}
