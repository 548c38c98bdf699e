/**
 * Invitations by their number in hexadecimal, in the order of making. A value, replaced with every decision about one: so it is
 * two arrays, which are copied in a microsecond, and no `Map`, of which a full one takes a hundred times as long.
 */

/** Digits of a number that are compared first, as a small integer. */
const MARK_DIGITS = 7;
const markOf = (text: string): number => Number.parseInt(text.slice(0, MARK_DIGITS), 16);

/** Invariant: each mark stands where its invitation does. */
export class TokenTable<Token extends { readonly text: string }> {
  readonly all: readonly Token[];
  readonly #marks: readonly number[];

  constructor(all: readonly Token[] = [], marks: readonly number[] = all.map(({ text }) => markOf(text))) {
    this.all = all;
    this.#marks = marks;
  }

  get(text: string): Token | undefined {
    return this.all[this.#placeOf(text)];
  }

  has(text: string): boolean {
    return this.#placeOf(text) >= 0;
  }

  /** With this one in the place of the one of its number, or as the newest. */
  with(token: Token): TokenTable<Token> {
    const at = this.#placeOf(token.text);
    if (at < 0) return new TokenTable(this.all.concat([token]), this.#marks.concat([markOf(token.text)]));
    const all = this.all.slice();
    all[at] = token;
    return new TokenTable(all, this.#marks);
  }

  /** With no more than so many, as far as there are some that may go: the oldest of them first. */
  trimmed(countMax: number, mayGo: (token: Token) => boolean): TokenTable<Token> {
    const at = this.all.length > countMax ? this.all.findIndex(mayGo) : -1;
    return at < 0 ? this : new TokenTable(this.all.toSpliced(at, 1), this.#marks.toSpliced(at, 1)).trimmed(countMax, mayGo);
  }

  #placeOf(text: string): number {
    const mark = markOf(text);
    let at = this.#marks.indexOf(mark);
    while (at >= 0 && this.all[at]?.text !== text) at = this.#marks.indexOf(mark, at + 1);
    return at;
  }
}
