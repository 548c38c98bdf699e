import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { advise, remedy } from '#agent/platform/health/remedy.ts';
import { noticeOf } from './problems.ts';
import { forPage } from './wording.ts';

const reword = (response) => forPage(response, new Set(['disks.report']));

test.each([
  ['next', 'Bring a back, or add --accept-loss.', 'Bring a back.'],
  ['next', 'Choose another name with --name.', 'Choose another name.'],
  ['next', 'Keep its disk. If it is gone, see `robonet node forget a --dry-run`.', 'Keep its disk.'],
  ['next', 'Fix the file, or set ROBONET_OPERATOR_KEY to another path.', 'Fix the file.'],
  ['message', 'Not included: pulled images (add --include images).', 'Not included: pulled images.'],
  ['text', 'release 0.7.0 (bbbbbbbbbbbb) was rolled back', 'release 0.7.0 was rolled back'],
  ['steps', 'Container web runs nginx:1 (7f0c40b1d103).', 'Container web runs nginx:1.'],
  ['message', 'the new version (416d412) of notes failed', 'the new version of notes failed'],
  ['steps', 'Restore the snapshot of today (3-41-1798442098-undo).', 'Restore the snapshot of today.'],
  ['warnings', 'Change the secret app.notes.7f0c40b1d103.', 'Change the passwords of notes.'],
  ['steps', 'Update the packages at "0 2 * * 0" (UTC).', 'Update the packages every Sunday at 02:00 (UTC).'],
  ['message', 'a did not answer disks.report in time', 'a did not answer a request in time'],
  [
    'text',
    'It failed; its data stays unless you run `robonet app rollback a --with-data --yes`',
    'It failed; its data stays',
  ],
  ['next', 'Run `robonet app rollback a --with-data`.', 'Use “Roll back with data” in the Settings section of a.'],
  ['next', 'Wait, then run `robonet app start a`.', 'Wait, then use “Start” on the page of a.'],
  ['next', 'Wait. `robonet backup list` shows how it ends.', 'Wait. The Backups page shows how it ends.'],
  ['next', 'See `robonet app logs wiki`.', 'See the Log section of wiki.'],
  ['next', 'Run `robonet app start APP`.', 'Run `robonet app start APP`.'],
  ['steps', 'Set A to "run `robonet status`".', 'Set A to "run `robonet status`".'],
])('%s: %s', (key, text, expected) => {
  expect(reword({ blocks: [{ [key]: text }] })).toEqual({ blocks: [{ [key]: expected }] });
});

test("an app's own flags, a log, a field and a command to copy stay", () => {
  const text = 'It failed; add --force';
  const response = [
    { message: 'web exited; its last line: unknown option --colour', code: text },
    { steps: ['Change it. Set the variable ARGS to "run with --fast".'] },
    { steps: ['Set the variable ID to "a (7f0c40b1d103)". Run `robonet secret set backup.7f0c40b1d103`.'] },
    { kind: 'text', text },
    { value: text, confirm: text },
    { text, code: true },
  ];
  expect(reword(response)).toEqual(response);
});

test('a remedy is named by its button', () => {
  const restart = remedy('repairs', 'service update a --restart', ['services.restart', { name: 'a' }]);
  const renew = remedy('repairs', 'https local --renew', null);
  const { next } = noticeOf({}, { severity: 'warning', text: '', ...advise`Run ${restart}, or run ${renew}.` });
  expect(reword({ next }).next).toBe('Choose “Restart”. In a terminal, `robonet status` names further steps.');
});

test('no sentence of the features for apps, backups and disks reaches the page with a flag or a variable', () => {
  const paths = globSync(['agent/features/{deploy,maintenance}/**/*.ts', 'core/errors/*.ts']);
  const texts = paths
    .filter((path) => !/test|command|vocabulary|documents|contract|options?\.ts/.test(path))
    // The flags in these messages are those of the user's Dockerfile.
    .filter((path) => !path.includes('/images/dockerfile/'))
    .flatMap((path) => readFileSync(path, 'utf8').split('\n'))
    .filter((line) => !/^\s*(?:\/?\*|\/\/|why:|help:)|remedy\(|describe\(/.test(line))
    .flatMap((line) => Array.from(line.replace(/\$\{[^{}]*\}/g, 'x').matchAll(/(['"`])((?:\\.|(?!\1).)*)\1/g)))
    .map((match) => match[2].replaceAll('\\`', '`'))
    // A command by itself is a part of another sentence.
    .filter((text) => !/^(?:robonet|systemctl|(?:to [^,]*, )?run) /.test(text))
    .map((text) => text.replace(/^x (?=[A-Z])/, '').replace(/^;/, 'x;'))
    .filter((text) => /(?:\b[a-z]+[,;]? ){4}/.test(text) && / --[a-z]|ROBONET_/.test(text));
  const shown = texts.map((text) => (/^ ?[A-Z]/.test(text) ? reword({ next: text }).next : reword({ text }).text));
  expect(texts.length).toBeGreaterThan(50);
  expect(shown.filter((text) => /--[a-z]|ROBONET_|AWS_/.test(text))).toEqual([]);
});

test('a time of today needs no preposition', () => {
  const response = { text: 'It failed at 2027-01-05 12:28:32Z.' };
  expect(forPage(response, new Set(), () => 'today 12:28:32')).toEqual({ text: 'It failed today 12:28:32.' });
});
