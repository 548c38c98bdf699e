import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { Findings } from './field.ts';
import { extractPasswords } from './inline-passwords.ts';
import { documentOf, loadProject } from './project.ts';

const fileOf = (lines) => `x-word: &word hunter2\nservices:\n  db:\n    image: db\n${lines.replace(/^/gm, '    ')}\n`;
const extract = (text, isTaken = (_name) => false) => extractPasswords(new Map([['compose.yaml', text]]), isTaken);

function modelOf(text, environment) {
  const host = { home: '/', read: () => ({ kind: 'text', text }), kindOf: () => 'missing' };
  const options = { workingDirectory: '/app', files: ['compose.yaml'], environment: { HOST: 'db', ...environment } };
  return documentOf(loadProject(host, options, new Findings()));
}

test.each([
  'environment: {POSTGRES_PASSWORD: s3cret}',
  'environment: [DB_PASS=s3cret with spaces]',
  "environment:\n  APP_KEY: 'a\"b$$s3cret' # ok\n  TZ: UTC",
  'environment:\n  API_TOKEN: |\n    s3cret\n    more\n\n  TZ: UTC',
  'environment:\n  DB_PASSWORD: ${UNSET:-s3cret}',
  'environment:\n  URL: postgres://${USER:-app}:s3cret@${HOST}/app',
  'environment:\n  DB: Server=db;Password=s3cret',
  'environment:\n  # ADMIN_PASSWORD: s3cret\n  TZ: UTC',
  'command: redis-server --requirepass s3cret',
  'command: [app, --password, s3cret, --token=s3cret2]',
  'environment: {MYSQL_PWD: s3cret}\nhealthcheck: {test: mysqladmin -ps3cret ping}',
  'build: {context: ., args: {NPM_TOKEN: s3cret}}',
])('a password leaves the file, which means the same: %s', (lines) => {
  const { files, variables } = extract(fileOf(lines));
  const text = files.get('compose.yaml');
  expect(text).not.toContain('s3cret');
  expect(modelOf(text, Object.fromEntries(variables))).toEqual(modelOf(fileOf(lines), {}));
  expect(extract(text).variables.size).toBe(0);
});

test('a password is found through an alias, and gets a name that is free', () => {
  const { files, variables } = extract(fileOf('environment: {PASSWORD: *word}'), (name) => name === 'PASSWORD');
  expect(files.get('compose.yaml')).toContain('&word "${PASSWORD_2}"');
  expect([...variables]).toEqual([['PASSWORD_2', 'hunter2']]);
});

test('a password ends before the punctuation of a script', () => {
  expect([...extract(fileOf('command: app --token s3cret; exit')).variables.values()]).toEqual(['s3cret']);
});

test('settings about passwords stay', () => {
  const settings = 'PASSWORD_FILE: /run/secrets/db, ALLOW_EMPTY_PASSWORD: "yes", MAX_TOKENS: 40, DB_PASSWORD: "${DB}"';
  expect(
    extract(fileOf(`environment: {${settings}}\ncommand: app --password=$$DB_PASSWORD\nvolumes: ["secret:/Data"]`))
      .files.size,
  ).toBe(0);
});

test('a password of any characters keeps its value', () => {
  const pieces = ['$$', '"', "'", '\\', ' ', '#', ':', '=', '{', '}', '@', '/', '\n', 'é', '${HOST}', '-', 'x9'];
  let state = 1;
  const next = () => {
    state = (state * 48_271) % 2_147_483_647;
    return state;
  };
  for (let round = 0; round < 200; round++) {
    const password = `s3cret${Array.from({ length: next() % 6 }, () => pieces[next() % pieces.length]).join('')}`;
    const values = {
      environment: next() % 2 === 0 ? { PASSWORD: password } : [`PASSWORD=${password}`],
      command: ['app', `--token=${password}`, `url://app:${password}@db`],
    };
    const file = fileOf(stringify(values));
    const { files, variables } = extract(file);
    const text = files.get('compose.yaml');
    expect(text).not.toContain('s3cret');
    expect(modelOf(text, Object.fromEntries(variables)), file).toEqual(modelOf(file, {}));
  }
});
