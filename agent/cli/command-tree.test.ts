import { expect, test } from 'vitest';
import { helpTopics } from '#agent/cli/command-tree.ts';
import { confirmed } from '#agent/cli/confirm.ts';
import { robonetProgram } from '#agent/program.ts';
import { buildCommand } from '#core/node/command-line/build.ts';
import { runProgram } from '#core/node/command-line/run.ts';

const { signal } = new AbortController();
const commands = robonetProgram.verbs.filter(({ hidden }) => hidden !== true);

async function robonet(...argv) {
  const printed = { out: '', err: '' };
  const sink = (name) => ({
    write: (text) => {
      printed[name] += text;
    },
  });
  const code = await runProgram(robonetProgram, { argv, env: {}, stdout: sink('out'), stderr: sink('err'), signal });
  return { code, ...printed };
}

function parse(line) {
  const chosen = [];
  buildCommand(robonetProgram, (choice) => chosen.push(choice), () => undefined).parse(line.split(' '), { from: 'user' }); // oxfmt-ignore
  return chosen[0].invocation;
}

test('--help fits a terminal of 80 by 24, and names every topic', async () => {
  const { code, out } = await robonet('--help');
  const lines = out.trimEnd().split('\n');
  expect(code).toBe(0);
  expect(lines.length).toBeLessThanOrEqual(24);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  expect(lines.filter((line) => line.startsWith('  '))).toHaveLength(20);
  expect(out).toMatch(/^ {2}Update +app update APP .*\n +update-packages --all .*\n +update start /m);
  for (const { name } of helpTopics) expect(lines.at(-1)).toContain(`|${name}`);
  expect((await robonet('help')).out).toBe(out);
  expect(await robonet()).toEqual({ code: 64, out: '', err: out });
});

test('every command is listed under exactly one topic, and under all', async () => {
  const pages = await Promise.all(helpTopics.map(async ({ name }) => (await robonet('help', name)).out));
  const { out: all } = await robonet('help', 'all');
  for (const { name } of commands) {
    expect(pages.filter((page) => page.includes(`\n  ${name} `)).length, name).toBe(1);
    expect(all).toContain(`\n  ${name} `);
  }
  expect(all).toMatch(/--socket[^]*130 {2}interrupted/);
});

test('every command shows its own help', async () => {
  for (const { name } of commands)
    for (const words of [
      [name, '--help'],
      [name, '-h'],
      ['help', name],
    ])
      expect(await robonet(...words), words.join(' ')).toMatchObject({
        code: 0,
        out: expect.stringContaining(`Usage: robonet ${name}`),
      });
});

test.each(['node', 'app'])('%s --help lists every subcommand under the heading of a job', async (name) => {
  const { out } = await robonet(name, '--help');
  for (const verb of commands.find((command) => command.name === name).verbs) {
    expect(verb.topic, verb.name).not.toBe('Other');
    expect(out).toContain(`\n${verb.topic}:\n`);
  }
});

test('a topic lists its everyday commands first', async () => {
  expect((await robonet('help', 'work')).out).toMatch(/^Run work:\n {2}app /);
});

test.each([
  ['node', ['drain', 'retire', 'forget', 'close', 'bar']],
  ['node', ['confirm', 'verify', 'prepare']],
])('the help of each %s command of %j names another one for the same job', (parent, names) => {
  const { verbs } = commands.find(({ name }) => name === parent);
  for (const name of names) {
    const others = names.filter((other) => other !== name).join('|');
    expect(verbs.find((verb) => verb.name === name).description, name).toMatch(new RegExp(`${parent} (${others})`));
  }
});

test('help lists the backup commands only under backup', async () => {
  expect((await robonet('store', '--help')).out).not.toMatch(/^ {2}(backups?|drill|recovery-key) /m);
});

test('identity show on a computer without an agent names the commands that work there', async () => {
  const { code, err } = await robonet('identity', 'show', '--socket', '/nonexistent/agent.sock');
  expect(code).toBe(69);
  expect(err).toContain('robonet operator key');
  expect(err).not.toContain('robonet init');
});

test('no command hides a topic', () => {
  expect(
    commands
      .map(({ name }) => name)
      .filter((name) => name === 'all' || helpTopics.some((topic) => topic.name === name)),
  ).toEqual([]);
});

test('help takes a command or a subcommand, and corrects a misspelling', async () => {
  expect(await robonet('help', 'node', 'forget')).toEqual(await robonet('node', 'forget', '--help'));
  expect((await robonet('help', 'status')).out).toMatch(/^Usage: robonet status[^]*Exit codes:/);
  expect(await robonet('help', 'securty')).toMatchObject({
    code: 64,
    err: expect.stringContaining('did you mean security?'),
  });
});

test.each([
  ['nosuchcommand --help', "unknown command 'nosuchcommand'"],
  ['--context home statsu -h', 'did you mean status?'],
  ['restore wiki', 'did you mean volume restore or backup restore or node restore?'],
  ['rollback wiki', 'did you mean app rollback?'],
  ['start wiki', 'did you mean app start or update start?'],
  ['backups', 'did you mean backup?'],
  ['kv putt --help', 'did you mean put?'],
  ['help kv putt', "unknown command 'putt'"],
  ['security --help', 'did you mean help security?'],
])('%s says that there is no such command', async (line, message) => {
  expect(await robonet(...line.split(' '))).toMatchObject({ code: 64, out: '', err: expect.stringContaining(message) });
});

test.each(['node attic --help', 'kv put garden/pump --help', 'kv --help put', '--help status', 'help --help'])(
  '%s shows help',
  async (line) => {
    expect(await robonet(...line.split(' '))).toMatchObject({
      code: 0,
      out: expect.stringContaining('Usage: robonet'),
    });
  },
);

test.each([
  'approve 1234',
  'node forget attic',
  'store disk /mnt',
  'reboot --all',
  'file put a /b --all',
  'drill kill-leader',
  'do reboot',
])('%s accepts --yes', (line) => {
  expect(parse(`${line} --yes`).flag('yes')).toBe(true);
});

test.each(['voters repair', 'voters follow attic', 'map apt install'])('%s refuses --yes', (line) => {
  expect(() => parse(`${line} --yes`)).toThrow("unknown option '--yes'");
});

test('--yes confirms a sentence, but does not override a wrong plan ID', async () => {
  await expect(confirmed('reboot', '0a0b', parse('do reboot --yes'), { signal })).resolves.toBeUndefined();
  await expect(confirmed('reboot', '0a0b', parse('do reboot --yes --confirm ffff'), { signal })).rejects.toThrow(
    'the plan ID is 0a0b',
  );
});
