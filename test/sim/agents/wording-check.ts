/** Finds internals and garbled grammar in what an owner reads: plans, problems and the output of commands. */

const FLAWS: Readonly<Record<string, RegExp>> = {
  'a missing value': /\bundefined\b|\bNaN\b|\[object |\(none\) ->|-> \(none\)/,
  'a doubled phrase': /\b((?:[A-Za-z][\w-]* ){1,3}[\w-]+),? \1\b(?![-/.]?\w)/i,
  'a plural after 1': /(?<![\w.,:-]|of )1 (?:nodes|members|objects|volumes|seconds|copies|apps|files|voters)\b/,
  'a generated name': /\b(?:dir|anon)\.[\w.-]*-[\da-f]{8}\b|\bapp\.[a-z\d-]+\.[\da-f]{12}\b/,
  'JSON in a sentence': /(?:->|\bto) \{"/,
  'garbled grammar': /\b(?:would|About to|This will) not move\b|\bis none\b(?<!there is none)/,
};

/** A command must name things exactly, and a quoted value is the owner's own. */
const VERBATIM = /`[^`\n]*`|(?<![{[:,])"[^"\n]*"/g;
/** The fields of a JSON document that hold sentences. */
const SENTENCE_FIELDS = ['text', 'headline', 'next', 'step', 'would', 'warnings'];

/** Describes the first flaw in the text, or returns undefined. */
export function flawIn(text: string): string | undefined {
  for (const line of text.split('\n')) {
    const prose = line.replace(VERBATIM, '…');
    const flaw = Object.keys(FLAWS).find((name) => FLAWS[name]!.test(prose));
    if (flaw !== undefined) return `${flaw}: ${line.trim()}`;
  }
  return undefined;
}

/** Returns the sentences in the output of a command with `--json`, one on each line. */
export function sentencesIn(output: string): string {
  const sentences: string[] = [];
  const collect = (key: string, value: unknown): unknown => {
    if (SENTENCE_FIELDS.includes(key)) sentences.push(...[value].flat().filter((each) => typeof each === 'string'));
    return value;
  };
  for (const line of output.split('\n')) if (line.startsWith('{')) JSON.parse(line, collect);
  return sentences.join('\n');
}
