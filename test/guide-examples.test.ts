/** Checks, without a LAN, that test/lan/guides runs or lists every example of the guides. */
import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { blocksIn, examplesIn, guideNames, readGuide } from './lan/guides/examples.ts';
import { isMeantBy, reasonNotToRun, treatmentOf } from './lan/guides/scene.ts';
import { scenes } from './lan/guides/scenes.ts';

const fenced = (language, text) => `Some words.\n\n\`\`\`${language}\n${text}\n\`\`\`\n`;
const textsIn = (page) => examplesIn(page).map(({ text }) => text);

describe('the reader of examples', () => {
  test.each([
    ['drops comments, but not a quoted #', 'sh', `# first\nls  # all\necho 'a #1' {#}`, ['ls', `echo 'a #1' {#}`]],
    ['drops prompts and output', 'console', '$ robonet nodes\nNAME\nhill$   ls', ['robonet nodes', 'ls']],
    ['keeps a continued line whole', 'sh', 'robonet run \\\n  -- true\nls', ['robonet run \\\n  -- true', 'ls']],
    ['keeps a function whole', 'bash', 'api() {\n  curl\n}\n\napi status', ['api() {\n  curl\n}', 'api status']],
    ['finds commands in a block without a language', '', 'ls\nsudo robonet init', ['ls', 'sudo robonet init']],
    ['takes a commented line without a language for a command', '', 'ssh-add key   # once', ['ssh-add key']],
    ['takes output for no example', '', 'stored docs/report.pdf', []],
    ['takes a file for no example', 'yaml', 'command: robonet status', []],
  ])('%s', (_, language, text, expected) => expect(textsIn(fenced(language, text))).toEqual(expected));

  test('finds a block that is indented in a list, with its line', () => {
    expect(examplesIn('1. Stop it:\n\n   ```sh\n   ls\n   robonet app stop\n   ```\n')).toMatchObject([
      { text: 'ls', line: 4 },
      { text: 'robonet app stop', line: 5 },
    ]);
  });

  test('takes a block in an unknown language for a program', () => {
    expect(examplesIn(fenced('powershell', 'robonet status'))).toMatchObject([{ isCommand: false }]);
  });
});

test('every example of a guide is run, or is listed with its reason', () => {
  const unlisted = guideNames().flatMap((name) =>
    examplesIn(readGuide(name))
      .filter((example) => !example.isCommand && !reasonNotToRun(treatmentOf(scenes[name] ?? {}, example)))
      .map(({ line }) => `docs/guides/${name}.md:${line}`),
  );
  expect(unlisted, 'only shell commands are run; list these in test/lan/guides/scenes').toEqual([]);
});

test('every scene fits its guide', () => {
  const stale = Object.entries(scenes).flatMap(([name, { examples = {}, files = {} }]) => {
    const page = readGuide(name);
    const keys = Object.keys(examples).filter((key) => !examplesIn(page).some((example) => isMeantBy(key, example)));
    const patterns = Object.values(files).filter(
      (content) => content instanceof RegExp && !blocksIn(page).some(({ text }) => content.test(text)),
    );
    return [...keys, ...patterns].map((key) => `${name}.md has no example with ${key}`);
  });
  expect(stale, 'update test/lan/guides/scenes').toEqual([]);
});

test('every test to which an example is left exists', () => {
  const treatments = Object.values(scenes).flatMap(({ examples = {} }) => Object.values(examples));
  expect(treatments.flatMap(({ testedBy }) => testedBy ?? []).filter((path) => !existsSync(path))).toEqual([]);
});
