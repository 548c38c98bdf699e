/**
 * An immutable table of invitations by hexadecimal id, in order of creation. It is copied on every change, so it uses two arrays: copying a full `Map` takes a
 * hundred times as long.
 */

/** The number of leading hexadecimal digits of an id that form its mark: a small integer that lookups compare first. */
const MARK_DIGITS = 7;
const markOf = (text: string): number => Number.parseInt(text.slice(0, MARK_DIGITS), 16);

/** An immutable table of invitations by id. Invariant: `#marks[i]` is the numeric prefix of the id of `all[i]`. */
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

  /** A copy with this invitation replaced or appended. */
  with(token: Token): TokenTable<Token> {
    const at = this.#placeOf(token.text);
    if (at < 0) return new TokenTable(this.all.concat([token]), this.#marks.concat([markOf(token.text)]));
    const all = this.all.slice();
    all[at] = token;
    return new TokenTable(all, this.#marks);
  }

  /**
   * Returns the table without its oldest invitations for which `mayGo` is true, until at most `countMax` remain or no
   * more may be dropped.
   */
  trimmed(countMax: number, mayGo: (token: Token) => boolean): TokenTable<Token> {
    const at = this.all.length > countMax ? this.all.findIndex(mayGo) : -1;
    return at < 0
      ? this
      : new TokenTable(this.all.toSpliced(at, 1), this.#marks.toSpliced(at, 1)).trimmed(countMax, mayGo);
  }

  #placeOf(text: string): number {
    const mark = markOf(text);
    let at = this.#marks.indexOf(mark);
    while (at >= 0 && this.all[at]?.text !== text) at = this.#marks.indexOf(mark, at + 1);
    return at;
  }
}
