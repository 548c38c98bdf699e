/** New machines on loopback: a real sshd as the card, and a mock server that poses as one. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { findAgentImages } from '#provisioner/agents/agent-images.ts';
import { Reach } from '#provisioner/commands/reach.ts';
import { terminalAsker } from '#provisioner/screens/asker.ts';
import { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import { sessionHere } from '#provisioner/ssh/here.ts';
import { makeTestMesh } from '#test/kit/provisioned-agent.ts';
import { startImpostor } from '#test/kit/ssh-impostor.ts';
import { sshdProblem, startSshd } from '#test/kit/sshd.ts';
import { adopt } from './adopt.ts';
import { eraseScript, keyLineOf } from './card-proof.ts';

const SUDO_PASSWORD = 'raspberry';
/** The card sees these as empty folders, so that nothing of this machine is searched or changed. */
const FOLDERS = ['/usr/local/bin', '/var/lib', '/var/log', '/boot', '/home', '/root'];
const problem = sshdProblem() ?? (process.arch === 'x64' ? null : 'the stand-in agent is laid out for x64');
let sshd, mesh, sponsor, publicKey, keyLine, secret;

const onCard = (folder, ...path) => join(sshd.dir, `empty-${FOLDERS.indexOf(folder)}`, ...path);
const keysOf = (user) => join(sshd.dir, `home-${user}`, '.ssh', 'authorized_keys');
const invitations = () =>
  existsSync(join(mesh.mesh, 'invites')) ? readFileSync(join(mesh.mesh, 'invites'), 'utf8') : '';

function write(path, text) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

function authorize(user, uid, line) {
  write(keysOf(user), `ssh-ed25519 AAAAown owner@laptop\r\n${line}\r\n`);
  for (const path of [keysOf(user), dirname(keysOf(user))]) chownSync(path, uid, uid);
}

async function tryMachine(port, { user = 'both', chosenBy = 'policy', isHostKeyChecked = false, ...options } = {}) {
  const login = { user, port, identityFiles: [sshd.key], sudoPasswordFile: join(sshd.dir, 'sudo'), passwordFile: null };
  const asker = terminalAsker(false, (ask) => ask());
  // Without `ssh` on the PATH, this machine's SSH configuration does not apply.
  const env = { HOME: sshd.dir, USER: user, PATH: sshd.dir };
  const reach = new Reach({ ...login, hostKeys: 'accept-new', transport: 'builtin' }, asker, env, () => undefined);
  const named = { label: 'kitchen', host: '127.0.0.1', user, port, passwordFile: null, sudoPasswordFile: null };
  let hostKey;
  const host = reach.bind(named, ({ fingerprint }) => {
    hostKey = fingerprint;
  });
  return adopt(
    { host, hostKey: () => hostKey, isHostKeyChecked, chosenBy },
    {
      sponsor,
      proofs: { cardSecret: secret, hostKeys: [] },
      removedKey: publicKey,
      images: findAgentImages(mesh.agents),
      found: null,
      escrow: null,
      report: () => undefined,
      signal: new AbortController().signal,
      ...options,
    },
  );
}

describe.skipIf(problem !== null)('a machine that provision --watch has found', () => {
  beforeAll(async () => {
    sshd = await startSshd(FOLDERS);
    mesh = makeTestMesh(sshd.dir);
    writeFileSync(join(sshd.dir, 'sudo'), `${SUDO_PASSWORD}\n`);
    publicKey = readFileSync(`${sshd.key}.pub`, 'utf8').trim();
    keyLine = keyLineOf({ public: publicKey, private: readFileSync(sshd.key, 'utf8') });
    secret = keyLine.split(' ')[2];
    sponsor = await Sponsor.at(sessionHere(), { program: join(mesh.sponsorPath, 'robonet') });
    sponsor.status.mesh.version = 2;
  }, 20_000);
  afterAll(() => sshd.stop());
  beforeEach(() => authorize('both', 5007, keyLine));
  afterEach(() => {
    for (const folder of FOLDERS)
      for (const name of readdirSync(onCard(folder))) rmSync(onCard(folder, name), { recursive: true });
    for (const name of ['invites', 'members']) rmSync(join(mesh.mesh, name), { force: true });
  });

  test.each([
    ['asks for the sudo password', { sudo: 'asks' }, {}],
    ['takes the name of an invited host', { sudo: 'asks' }, { chosenBy: 'name' }],
    ['asks for the sudo password under --verify', { sudo: 'asks' }, { trustsKnownHosts: true }],
    ['shows the key without a secret', { sudo: 'asks', authorizedKeys: (key) => key }, {}],
    ['needs no password, under the policy prepared', { sudo: 'root' }, { needsProof: true }],
  ])('an impostor that accepts every key, relays the login to a card and %s gets nothing', async (_, acts, options) => {
    const learnt = [];
    const card = { host: '127.0.0.1', port: sshd.port };
    const impostor = await startImpostor({ ...card, port: 0, card, learn: (text) => learnt.push(text), ...acts });
    onTestFinished(impostor.close);
    const { outcome, isProven } = await tryMachine(impostor.port, options);
    expect(learnt).toContain('relay refused');
    expect(learnt.join('\n')).not.toMatch(new RegExp(`${SUDO_PASSWORD}|${secret.slice(-32)}|rnj1|^input`, 'm'));
    expect([outcome.fault?.code, isProven, invitations()]).toEqual(['RN-PROV-059', false, '']);
  });

  test('a card proves itself in one connection, of which a relay reads nothing, and keeps no secret', async () => {
    const copies = [onCard('/boot', 'firmware/user-data'), onCard('/var/lib', 'cloud/instances/i-1/obj.pkl')];
    for (const path of copies) write(path, `\0"${keyLine}"\n${keyLine}`);
    const overheard = [];
    const onConnection = vi.fn((socket) => {
      const card = connect(sshd.port, '127.0.0.1');
      for (const side of [socket, card]) side.on('error', () => undefined).on('data', (chunk) => overheard.push(chunk));
      socket.pipe(card).pipe(socket);
    });
    const relay = createServer(onConnection).listen(0, '127.0.0.1');
    await once(relay, 'listening');
    onTestFinished(() => void relay.close());

    const adoption = await tryMachine(relay.address().port, { needsProof: true });
    expect(adoption).toMatchObject({ outcome: { kind: 'joined' }, isProven: true, leftovers: [] });
    expect(invitations()).toMatch(/^invite (?!.*--unattended)/);
    expect(onConnection).toHaveBeenCalledOnce();
    expect(Buffer.concat(overheard).toString('latin1')).not.toMatch(new RegExp(`${SUDO_PASSWORD}|${secret}|rnj1`));
    const erased = keyLine.replace(/\w{32}$/, 'x'.repeat(32));
    for (const path of copies) expect(readFileSync(path, 'utf8')).toBe(`\0"${erased}"\n${erased}`);
    expect(readFileSync(keysOf('both'), 'utf8')).toBe('ssh-ed25519 AAAAown owner@laptop\r\n');
  }, 30_000);

  test.each([
    (line) => `${line} ssh-rsa AAAAown+/ owner@laptop`,
    (line) => `ssh-rsa AAAAown+/ owner@laptop ${line}\nno-pty ${line}`,
  ])(
    "the owner's key stays if it shares a line with the key line (%#)",
    async (joined) => {
      writeFileSync(keysOf('both'), `${joined(keyLine)}\n`);
      expect(await tryMachine(sshd.port)).toMatchObject({ isProven: true, leftovers: [] });
      expect(readFileSync(keysOf('both'), 'utf8')).toBe('ssh-rsa AAAAown+/ owner@laptop\n');
    },
    30_000,
  );

  test('a machine without the secret gets the sudo password once its host key is confirmed', async () => {
    authorize('both', 5007, publicKey);
    const confirming = (hostKey) => tryMachine(sshd.port, { proofs: { cardSecret: secret, hostKeys: [hostKey] } });
    expect((await confirming(`SHA256:${'A'.repeat(43)}`)).outcome.fault.code).toBe('RN-PROV-059');
    expect(await confirming(sshd.hostFingerprint)).toMatchObject({ outcome: { kind: 'joined' }, isProven: true });
  }, 30_000);

  test('a machine that only has an invited name and needs no password joins unattended', async () => {
    authorize('admin', 5002, publicKey);
    const adoption = await tryMachine(sshd.port, { user: 'admin', chosenBy: 'name', trustsKnownHosts: true });
    expect(adoption).toMatchObject({ outcome: { kind: 'joined' }, isProven: false });
    expect(invitations()).toContain('--unattended');
  }, 30_000);

  test("the secret is erased from every log that can have cloud-init's list of key comments", () => {
    const root = join(sshd.dir, 'logs');
    const names = ['journal/1/system.journal', 'cloud-init-output.log', 'boot.log', 'syslog.1', 'messages'];
    const logs = ['run/log/journal/1/system.journal', ...names.map((name) => `var/log/${name}`)].map((path) =>
      join(root, path),
    );
    for (const path of logs) write(path, `\0MESSAGE=ci-info: | ${keyLine} |\0`);
    execFileSync('sh', ['-c', eraseScript, 'sh', root, 'none']);
    for (const path of logs) expect(readFileSync(path, 'utf8')).toMatch(/^\0MESSAGE=ci-info: .*-x{32} \|\0$/);
  });

  test('erasing fails if a copy of the secret remains', () => {
    const root = join(sshd.dir, 'read-only');
    write(join(root, 'boot/user-data'), keyLine);
    write(join(root, 'bin/dd'), '#!/bin/sh\nexit 1\n');
    execFileSync('chmod', ['+x', join(root, 'bin/dd')]);
    const erase = (PATH) => execFileSync('sh', ['-c', eraseScript, 'sh', root, 'none'], { env: { PATH } });
    expect(() => erase(`${root}/bin:/usr/bin:/bin`)).toThrow('Command failed');
    erase('/usr/bin:/bin');
    expect(readFileSync(join(root, 'boot/user-data'), 'utf8')).not.toContain(secret);
  });
});
