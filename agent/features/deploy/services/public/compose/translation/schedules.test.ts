import { expect, test } from 'vitest';
import { specFor } from '../../hidden-values.ts';
import { readSource } from '../read-source.ts';

function read(schedule) {
  const compose = `services: {db: {image: postgres}, web: {image: nginx}, tools: {image: busybox, profiles: [tools]}}
x-robonet: {schedules: {dump: {${schedule}}}}`;
  return readSource('shop', { files: { 'compose.yaml': compose, '.env': 'TOKEN=Quince2031x' } }, []);
}

test('a value from .env stays out of the definition, and a viewer sees no command', () => {
  const { app } = read("cron: '@daily', service: db, command: [upload, '${TOKEN}'], user: postgres");
  expect(app.spec.schedules.dump).toMatchObject({
    container: 'db',
    user: 'postgres',
    command: ['upload', { secret: 'APP_VALUES' }],
  });
  expect(JSON.stringify(app.spec)).not.toContain('Quince');
  const { spec } = read('cron: 0 3 * * *, service: db, command: dump --to attic').app;
  expect(specFor({ role: 'viewer' }, spec).schedules.dump.command).toBe('(hidden)');
});

test.each([
  ['service: db, command: dump', 'needs its times'],
  ['cron: nightly, service: db, command: dump', 'cron: expected'],
  ['cron: 0 0 3 * * *, service: db, command: dump', 'cron: expected'],
  ['cron: 0 3 31 2 *, service: db, command: dump', 'cron: expected'],
  ['cron: 0 3 * * *, service: db', 'needs a `command`'],
  ['cron: 0 3 * * *, service: db, command: []', 'needs a `command`'],
  ['cron: 0 3 * * *, command: dump', 'choose from: db, web, tools'],
  ['cron: 0 3 * * *, service: db, command: dump, timezone: Berlin', 'Europe/Berlin'],
])('{%s} is refused', (schedule, text) => {
  expect(read(schedule).findings.errors).toMatchObject([{ text: expect.stringContaining(text) }]);
});

test.each(['"dump | gzip >a && mv a b\\nclean"', '[sh, -c, "dump && mv a b; clean"]'])(
  'the command %s is accepted, with a warning that it may hide a failure',
  (command) => {
    const { findings } = read(`cron: 0 3 * * *, service: db, command: ${command}`);
    expect(findings).toMatchObject({ errors: [], warnings: [{ kind: 'ignoredFailure' }] });
  },
);

test('the schedule of a service that is not enabled is left out, with a warning', () => {
  const { app, findings } = read('cron: 0 3 * * *, service: tools, command: dump');
  expect([app.spec.schedules, findings.warnings.map(({ kind }) => kind)]).toEqual([undefined, ['inactiveSchedule']]);
});

test.each([
  'clean\ndump &&\nmv a b\n',
  'dump && mv a b || exit\nclean',
  '[ -f a ] && rm a\ndump',
  "echo 'a && b'\ndump",
])('the script %j hides no failure', (script) => {
  expect(read(`cron: 0 3 * * *, service: db, command: ${JSON.stringify(script)}`).findings).toMatchObject({
    errors: [],
    warnings: [],
  });
});
