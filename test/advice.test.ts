/** The page takes what needs a terminal from the data of a next step, so the source must declare it. */
import { globSync } from 'node:fs';
import { expect, test } from 'vitest';
import { undeclaredAdviceIn } from './kit/advice-texts.ts';

/** Code whose errors only a terminal shows. */
const ONLY_IN_TERMINAL = [
  /commands?\.ts$|\/(?:cli|command-line|doctor|voice)\/|(?:vocabulary|documents|provision-faults|command-line-faults|public\/asking)\.ts$/,
  /^agent\/(?:api|client|service|features\/deploy\/apps)\//,
];
/** Code whose advice the page prints as part of a plan, and the browser's own. */
const IN_PROSE = /(?:inventory|consequences|holdings)\.ts$|\/dependencies\/|\/ui\/page\//;

test('each command or flag in a next step that the page can show is a remedy, or is wrapped in `inTerminal`', () => {
  const files = globSync(['agent/**/*.ts', 'core/**/*.ts']).filter(
    (path) => ![/\.test\.ts$/, IN_PROSE, ...ONLY_IN_TERMINAL].some((pattern) => pattern.test(path)),
  );
  expect(files.length).toBeGreaterThan(500);
  expect(files.flatMap((file) => undeclaredAdviceIn(file).map(({ text }) => `${file}: ${text}`))).toEqual([]);
});
