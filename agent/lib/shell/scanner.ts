/**
 * Scans the quotes, expansions and here-documents of a shell script. Replaces each `VALUE` with a variable, quoted so
 * that it yields the whole value at its position. Pure.
 */
import type { Piece } from './syntax.ts';

/** The character that stands for an expression while a script is scanned. A script cannot contain it. */
export const VALUE = '\0';
/** The character that replaces quoted text in `Scanner.code`. */
const MASK = '\u0001';
const HERE_DOCUMENT = /^<<(-?)[ \t]*((?:'[^'\n]*'|"[^"\n]*"|\\.|[^\s;&|<>()'"\\])+)/;
const NUMERIC_TEST = /(?:^"?\s+|\s)-(?:eq|ne|lt|le|gt|ge)\s/;

export class ScriptError extends Error {
  /** The line of the script with the error, starting at 0. */
  readonly line: number;

  constructor(message: string, script: string, offset: number) {
    super(message);
    this.line = script.slice(0, offset).split('\n').length - 1;
  }
}

export function variableName(index: number): string {
  return `ROBONET_VALUE_${String(index + 1)}`;
}

type Use = 'text' | 'integer' | 'comment';

interface HereDocument {
  /** The offset in the script at which the here-document's delimiter starts; `to` is where it ends. */
  readonly from: number;
  readonly to: number;
  readonly stripsTabs: boolean;
}

export class Scanner {
  /** The text that replaces each character of the script, by offset. */
  readonly output: string[];
  readonly code: string[];
  readonly uses: Use[];
  /** The pieces of each `$(…)`. */
  readonly lists: (readonly Piece[])[] = [];
  readonly #script: string;
  readonly #isBash: boolean;
  readonly #documents: HereDocument[] = [];
  #at = 0;
  #end: number;
  #arithmeticDepth = 0;

  constructor(script: string, isBash: boolean, uses: Use[] = []) {
    this.uses = uses;
    this.#script = script;
    this.#isBash = isBash;
    this.#end = script.length;
    this.output = script.split('');
    this.code = this.output.map((character) => (character === '\n' ? '\n' : MASK));
  }

  /** Scans commands up to and including `closer`, or to the end of the script if `closer` is empty. Returns their pieces, without comments. */
  commands(closer: '' | ')'): readonly Piece[] {
    const script = this.#script;
    const pieces: Piece[] = [];
    let cases = 0;
    let isInTest = false;
    while (this.#at < this.#end) {
      const at = this.#at;
      const character = script[at] ?? '';
      const ahead = script.slice(at, at + 300);
      const before = script.slice(Math.max(0, at - 40), at);
      const startsWord = /(?:^|[\s;&|(`])$/.test(before) && this.code[at - 1] !== MASK;
      const startsCommand =
        startsWord && /(?:^|[\n;&|({!`]|\b(?:then|do|else|if|elif|while|until|for))\s*$/.test(before);
      this.code[at] = character;
      if (character === closer && cases === 0) {
        this.#at += 1;
        break;
      }
      if (startsCommand && /^case\s/.test(ahead)) cases += 1;
      if (startsWord && /^esac\b/.test(ahead) && cases > 0) cases -= 1;
      if (startsWord && /^(\[\[\s|\]\])/.test(ahead)) isInTest = character === '[';
      const isComment = character === '#' && startsWord;
      let inner: readonly Piece[] | undefined;
      if (isComment) this.#literal(`${script}\n`.indexOf('\n', at), () => this.#value('', '', 'comment'));
      else if (character === '\n') this.#bodies();
      else if (ahead.startsWith('<<<')) this.#keep(3);
      else if (ahead.startsWith('<<')) this.#announce(ahead);
      else if (ahead.startsWith('((') && startsCommand && this.#isBash) this.#arithmetic(2, '(', ')');
      else if (
        character === '[' &&
        this.#isBash &&
        /(?:^|[\s;])\w+$/.test(before) &&
        /^\[[^\]]*\0[^\]]*\]\+?=/.test(ahead)
      )
        this.#arithmetic(1, '[', ']');
      else if (character === '(') {
        this.#at += 1;
        inner = this.commands(')');
      } else if (this.#isBash && isInTest && this.#isNumericOperand(ahead, before))
        this.#asInteger(() => this.#wordPart());
      else this.#wordPart();
      if (!isComment) pieces.push({ from: at, to: Math.min(this.#at, this.#end), inner });
    }
    return pieces;
  }

  /**
   * Returns whether the value at this position is an operand of a numeric test such as `[[ A -gt B ]]`, which bash
   * evaluates as arithmetic.
   */
  #isNumericOperand(ahead: string, before: string): boolean {
    const [operand] = /^["']?\0["']?/.exec(ahead) ?? [];
    return (
      operand !== undefined &&
      NUMERIC_TEST.test(
        `${/\s\S+\s+$/.exec(before)?.[0] ?? ''}x${/^\s+\S+\s/.exec(ahead.slice(operand.length))?.[0] ?? ''}`,
      )
    );
  }

  #keep(count: number): void {
    for (const end = this.#at + count; this.#at < end; this.#at += 1)
      this.code[this.#at] = this.#script[this.#at] ?? '';
  }

  /** Scans one part of a word outside of quotes: a character, a value, an expansion or a quoted string. */
  #wordPart(): void {
    const character = this.#script[this.#at];
    if (character === VALUE) this.#value('"', '"');
    else if (character === '"') {
      this.#at += 1;
      this.#expanded('"');
    } else if (character === "'") this.#singleQuoted(/^'[^']*'?/, "'");
    else if (this.#isBash && this.#script.startsWith("$'", this.#at))
      this.#singleQuoted(/^\$'(?:\\[^]|[^'\\])*'?/, "$'");
    else this.#expansion(false);
  }

  #singleQuoted(form: RegExp, opener: string): void {
    const [text = ''] = form.exec(this.#script.slice(this.#at, this.#end)) ?? [];
    if (opener !== "'" && text.replaceAll('\\\\', '').includes(`\\${VALUE}`)) this.#refuse('remove the \\ before ${{');
    this.#literal(this.#at + text.length, () => this.#value(`'"`, `"${opener}`));
  }

  #literal(end: number, onValue: () => void): void {
    while (this.#at < Math.min(end, this.#end)) {
      if (this.#script[this.#at] === VALUE) onValue();
      else this.#at += 1;
    }
  }

  /** Scans text in which the shell expands variables: the inside of double quotes, or the body of a here-document. */
  #expanded(closer: '' | '"'): void {
    while (this.#at < this.#end && this.#script[this.#at] !== closer) {
      if (this.#script[this.#at] === VALUE) this.#value('', '');
      else this.#expansion(true);
    }
    this.#at += closer.length;
  }

  /** Scans one character, or the escape or expansion that it starts. */
  #expansion(isQuoted: boolean): void {
    const ahead = this.#script.slice(this.#at, this.#at + 3);
    if (ahead.startsWith(`\\${VALUE}`))
      this.#refuse("a \\ before ${{ does not escape it; write \\\\ for a backslash, or ${{ '$' }}{{ for the text");
    if (ahead.startsWith(`$${VALUE}`))
      this.#refuse('a value cannot name a variable; for a dollar sign, write \\$ before ${{');
    if (ahead.startsWith('\\') || ahead.startsWith('$$')) this.#at += 2;
    else if (ahead === '$((') this.#arithmetic(3, '(', ')');
    else if (ahead.startsWith('$[') && this.#isBash) this.#arithmetic(2, '[', ']');
    else if (ahead.startsWith('$(')) {
      this.#keep(2);
      this.#nested(() => void this.lists.push(this.commands(')')));
    } else if (ahead.startsWith('${')) this.#parameter(isQuoted);
    else if (ahead.startsWith('`')) this.#backquoted(isQuoted);
    else if (ahead.startsWith('$'))
      this.#keep(/^\$\w*/.exec(this.#script.slice(this.#at, this.#at + 80))?.[0].length ?? 1);
    else this.#at += 1;
  }

  /**
   * Scans a command in backquotes. If it contains a value, it is rewritten as the equivalent `$(…)`, because
   * backslashes would change the quoting around the value.
   */
  #backquoted(isQuoted: boolean): void {
    const [, body = ''] = /^`((?:\\[^]|[^`\\])*)/.exec(this.#script.slice(this.#at, this.#end)) ?? [];
    const start = this.#at;
    const end = this.#at + 1 + body.length;
    if (body.includes(VALUE)) {
      if (end >= this.#end) this.#refuse('this ` is not closed');
      const inner = new Scanner(
        body.replaceAll(isQuoted ? /\\([\\`$"])/g : /\\([\\`$])/g, '$1'),
        this.#isBash,
        this.uses,
      );
      inner.commands('');
      this.output.fill('', start, end + 1).fill(`$( ${inner.output.join('')}\n)`, start, start + 1);
      this.code.splice(start, inner.code.length + 1, '`', ...inner.code);
    }
    this.#at = end + 1;
  }

  #parameter(isQuoted: boolean): void {
    const [head = '', operator] =
      /^\$\{[#!]?(?:\w+|[@*#?$!-])?(:?[-=+?]|[#%/^,]|[:[])?/.exec(this.#script.slice(this.#at, this.#at + 100)) ?? [];
    this.#keep(head.length);
    if (operator === undefined && this.#script[this.#at] === VALUE)
      this.#refuse('a value cannot name a variable; write ${{ … }} without the outer ${ }');
    const hasLiteralQuotes = isQuoted && /[-=+?]$/.test(operator ?? '');
    const scan = (): void => {
      while (this.#at < this.#end && this.#script[this.#at] !== '}') {
        if (hasLiteralQuotes && this.#script[this.#at] === "'") this.#at += 1;
        else if (hasLiteralQuotes && this.#script[this.#at] === VALUE) this.#value('', '');
        else if (hasLiteralQuotes && this.#script[this.#at] !== '"') this.#expansion(true);
        else if (this.#arithmeticDepth > 0 && this.#script[this.#at] === VALUE) this.#value('', '');
        else this.#wordPart();
      }
    };
    if (operator === ':' || operator === '[') this.#asInteger(scan);
    else scan();
    this.#at += 1;
  }

  #arithmetic(openerLength: number, opener: string, closer: string): void {
    let depth = opener === '(' ? 2 : 1;
    this.#keep(openerLength);
    this.#asInteger(() => {
      while (this.#at < this.#end && depth > 0) {
        const character = this.#script[this.#at];
        depth += Number(character === opener) - Number(character === closer);
        if (character === VALUE) this.#value('', '');
        else this.#expansion(true);
      }
    });
  }

  #asInteger(scan: () => void): void {
    this.#arithmeticDepth += 1;
    scan();
    this.#arithmeticDepth -= 1;
  }

  #nested(scan: () => void): void {
    const depth = this.#arithmeticDepth;
    this.#arithmeticDepth = 0;
    scan();
    this.#arithmeticDepth = depth;
  }

  #announce(ahead: string): void {
    const [header = '<<', dash, word = ''] = HERE_DOCUMENT.exec(ahead) ?? [];
    if (word.includes(VALUE))
      this.#refuse('the end marker of a here-document cannot be a value; write a word such as END');
    this.#at += header.length;
    if (word !== '') this.#documents.push({ from: this.#at - word.length, to: this.#at, stripsTabs: dash === '-' });
  }

  /** Scans a line break, and then the bodies of the here-documents that were opened on the line before it. */
  #bodies(): void {
    const script = this.#script;
    this.#at += 1;
    for (const { from, to, stripsTabs } of this.#documents.splice(0)) {
      const word = script.slice(from, to);
      const delimiter = word.replaceAll(/'([^']*)'|"([^"]*)"|\\(.)/g, '$1$2$3');
      const lines = script.slice(this.#at, this.#end).split('\n');
      const count = lines.findIndex((line) => (stripsTabs ? line.replace(/^\t+/, '') : line) === delimiter);
      const outer = this.#end;
      const end = count === -1 ? this.#end : lines.slice(0, count).reduce((at, line) => at + line.length + 1, this.#at);
      const next = end + (lines[count]?.length ?? 0);
      this.#end = end;
      if (word === delimiter) this.#expanded('');
      else if (script.slice(this.#at, end).includes(VALUE)) {
        // A quoted here-document expands nothing, so it is rewritten as an unquoted one in which everything but the
        // values is escaped.
        const marker = `ROBONET_END_${String(from)}`;
        this.output.fill('', from, to).fill(marker, from, from + 1);
        this.output.fill('', end, next).fill(marker, end, Math.min(end + 1, next));
        for (let at = this.#at; at < end; at += 1) this.output[at] = (script[at] ?? '').replace(/[\\$`]/, '\\$&');
        this.#literal(end, () => this.#value('', ''));
      }
      this.#at = next + 1;
      this.#end = outer;
      if (next < script.length) this.code[next] = '\n';
    }
  }

  #value(before: string, after: string, use: Use = this.#arithmeticDepth > 0 ? 'integer' : 'text'): void {
    this.output[this.#at] = `${before}\${${variableName(this.uses.length)}}${after}`;
    this.uses.push(use);
    this.#at += 1;
  }

  #refuse(advice: string): never {
    throw new ScriptError(advice, this.#script, this.#at);
  }
}
