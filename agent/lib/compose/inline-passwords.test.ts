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
  'command: [mysqldump, -uroot, -ps3cret]',
  'command: mysqldump -u root -p"s3cret" app',
  'healthcheck: {test: [CMD, /usr/bin/redis-cli, -a, s3cret, ping]}',
  'healthcheck: {test: [CMD-SHELL, "redis-cli -a s3cret ping | grep PONG"]}',
  `command: sh -c 'sleep 1; mosquitto_sub -P s3cret -t "$$TOPIC"'`,
  'command: [curl, -u, "admin:s3cret", "http://${HOST}"]',
  'command: curl --user=admin:s3cret http://${HOST}',
  `command: '-u "bob;s3cret" -s "share;/m"'`,
  'command: [-u, bob, -p, s3cret]',
  'command: bob:s3cret:1001',
  'command: [curl, -H, "Authorization: Bearer s3cret"]',
  'environment: {DSN: "app:s3cret@tcp(db:3306)/app", SOURCE: "app:s3cret2@(db:3306)/", B: "app:s3cret3@db:5432/x"}',
  'environment: {NOTIFY: "gotify://host/s3cret", HOOK: "https://discord.com/api/webhooks/1/s3cret"}',
  'environment: {USERS: "bob|s3cret ann|s3cret2"}',
  `environment:\n  CONFIG: |\n    rails['smtp_password'] = "s3cret"\n    port = 25`,
  'environment:\n  CONFIG: |\n    password   = "s3cret"',
  'labels: [auth.basicauth.users=admin:$$apr1$$s3cret$$IgXLP6ewTrSuBkTrqE8wj/]',
  'command: app --token s3cret --unknown s3cretive-not-recognised',
  'build: {context: ., args: {NPM_TOKEN: s3cret}}',
])('a password leaves the file, which means the same: %s', (lines) => {
  const { files, variables } = extract(fileOf(lines));
  const text = files.get('compose.yaml');
  expect(text).not.toContain('s3cret');
  expect(modelOf(text, Object.fromEntries(variables))).toEqual(modelOf(fileOf(lines), {}));
  expect(extract(text).variables.size).toBe(0);
});

test('a comment with a placeholder for a password stays as it is', () => {
  const { variables } = extract(fileOf('# Put DB_PASSWORD=… and API_TOKEN=... into .env'));
  expect([...variables]).toEqual([]);
});

test('a password is found through an alias, and gets a name that is free', () => {
  const { files, variables } = extract(fileOf('environment: {PASSWORD: *word}'), (name) => name === 'PASSWORD');
  expect(files.get('compose.yaml')).toContain('&word "${PASSWORD_2}"');
  expect([...variables]).toEqual([['PASSWORD_2', 'hunter2']]);
});

test('a password ends before the punctuation of a script', () => {
  expect([...extract(fileOf('command: app ${HOST} --token s3cret; exit')).variables.values()]).toEqual(['s3cret']);
});

test('a value with a password leaves the file whole', () => {
  const { files, variables } = extract(fileOf('command: app --token s3cret unrecognised'));
  expect(files.get('compose.yaml')).toContain('command: "${PRIVATE_COMMAND}"');
  expect([...variables.values()]).toEqual(['app --token s3cret unrecognised']);
});

test.each([
  'mkdir -p /data Backup2024',
  'mkdir -p Backup2024',
  'ssh -p 22 -u bob host',
  'cp -a x y',
  'cp -u -a Photos2024 y',
  'mysql -u root -P 3306 -p wordpress1',
  'mysqladmin ping -p$$MYSQL_ROOT_PASSWORD',
  'redis-cli -p 6379 -a ${PASSWORD} ping',
  'redis-cli ping; ls -a data',
  'pg_isready -U postgres -p 5432',
  'run -u 1000:1000 -p 8080:80 -a 0.0.0.0',
  'run --user www-data:www-data -a x86_64',
  'curl -u admin:$$PASSWORD http://db:80/a@b',
  'date -u +%H:%M',
  'python -u app.py -p 8000',
  'ffmpeg -i rtsp://cam:554/1 -preset veryfast -pix_fmt yuv420p',
  'notify gotify://host/${TOKEN} mailto:bob@example.org',
  'pull app:1.2@sha256:0123 git@example.org:a/b.git',
  'rsync -a bob@nas:/photos /photos',
])('an ordinary command stays: %s', (command) => {
  for (const typed of [command, command.split(/;? /)].slice(0, command.includes(';') ? 1 : 2))
    expect([...extract(fileOf(`command: ${JSON.stringify(typed)}`)).variables]).toEqual([]);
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
