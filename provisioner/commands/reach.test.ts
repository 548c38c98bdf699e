import { execFileSync, spawn } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, chmodSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Fault } from '#core/errors/fault.ts';
import { findRootAccess } from '#provisioner/inspect/inspect.ts';
import { terminalAsker, type Asker } from '#provisioner/screens/asker.ts';
import { asRoot } from '#provisioner/ssh/as-root.ts';
import { openSsh } from '#provisioner/ssh/connect.ts';
import { RouteResolver } from '#provisioner/ssh/resolve.ts';
import { sshdProblem, startSshd, type TestSshd } from '#test/kit/sshd.ts';
import { Reach, type ReachOptions } from './reach.ts';
import { hostOf } from './targets.ts';

describe.skipIf(sshdProblem() !== null)('logging in to a real sshd', { timeout: 90_000 }, () => {
  let near: TestSshd;
  /** Asks for passwords through PAM's keyboard-interactive only. */
  let far: TestSshd;
  let home: string;
  let env: Record<string, string | undefined>;
  let shown: string[];
  let transport: ReachOptions['transport'];
  const path = (name: string) => join(home, '.ssh', name);
  const write = (name: string, text: string) => (writeFileSync(path(name), text), path(name));
  const keygen = (name: string) => (
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path(name)]),
    path(name)
  );
  const publicKey = (file: string) => readFileSync(`${file}.pub`, 'utf8');
  const configure = (lines: string, sshd = near) =>
    write(
      'config',
      `Host shed\n${lines}\nHost *\nHostName 127.0.0.1\nPort ${sshd.port}\nUser admin\nUserKnownHostsFile ${path('known_hosts')}\nIdentityFile ${path('absent')}\n`,
    );
  const password = (text = 'raspberry') => ({ passwordFile: write('secret', `${text}\n`) });
  const failure = (attempt: Promise<unknown>) =>
    attempt.then(
      () => expect.unreachable('it succeeded'),
      (error: Fault) => error,
    );

  async function login(options: Partial<ReachOptions> = {}, asker: Partial<Asker> = {}) {
    const defaults = {
      user: null,
      port: null,
      identityFiles: [],
      passwordFile: null,
      askPassword: false,
      sudoPasswordFile: null,
      askSudoPassword: false,
    };
    const reach = new Reach(
      { ...defaults, hostKeys: 'accept-new', transport, ...options },
      { ...terminalAsker(false, (ask) => ask()), ...asker },
      env,
      (key, status) => shown.push(`${status} ${key.fingerprint}`),
    );
    const host = reach.bind(hostOf('shed'));
    const session = await host.connect(new AbortController().signal);
    onTestFinished(() => session.close());
    const [user, , , , port] = (await session.run({ argv: ['sh', '-c', 'echo $USER $SSH_CONNECTION'] })).stdout.split(
      ' ',
    );
    return {
      session,
      user,
      port: Number(port),
      root: async () => asRoot(session, await findRootAccess(session, host.sudoPassword)),
    };
  }

  async function startAgent(...keys: string[]) {
    const agent = spawn('ssh-agent', ['-D', '-a', path('agent')]);
    onTestFinished(() => void agent.kill());
    await once(agent.stdout, 'data');
    execFileSync('ssh-add', ['-q', ...keys], { env: { SSH_AUTH_SOCK: path('agent') } });
    return path('agent');
  }

  beforeAll(async () => {
    near = await startSshd();
    far = await startSshd([], ['UsePAM yes', 'PasswordAuthentication no']);
  }, 60_000);
  afterAll(() => [near, far].forEach((sshd) => sshd.stop()));
  beforeEach(() => {
    home = mkdtempSync(join(near.dir, 'laptop-'));
    mkdirSync(join(home, '.ssh'));
    env = { HOME: home, PATH: process.env['PATH'] };
    shown = [];
    transport = 'auto';
  });

  describe.each(['OpenSSH', 'no ssh installed'])('with %s', (client) => {
    beforeEach(() => {
      if (client === 'OpenSSH') transport = 'openssh';
      else env['PATH'] = home;
    });

    it('skips a missing key and a dead agent, and records the host key where ssh finds it', async () => {
      env['SSH_AUTH_SOCK'] = path('gone');
      const config = configure(`IdentityFile ${path('id_rsa')}\nIdentityFile ${near.key}`);
      expect(await failure(login({ hostKeys: 'strict' }))).toMatchObject({
        code: 'RN-PROV-003',
        message: expect.stringContaining(near.hostFingerprint),
      });
      expect((await failure(login({ hostKeys: 'ask' }))).code).toBe('RN-PROV-003');
      const { session } = await login(
        { hostKeys: 'ask' },
        { confirm: (question) => Promise.resolve(question.includes(near.hostFingerprint)) },
      );
      expect(session).toMatchObject({ address: '127.0.0.1', ownAddress: '127.0.0.1' });
      expect(shown).toEqual([`accepted ${near.hostFingerprint}`]);
      execFileSync('ssh', ['-q', '-F', config, '-o', 'BatchMode=yes', 'shed', 'true']);
      expect((await failure(login({ identityFiles: [path('typo')] }))).code).toBe('RN-PROV-007');
    });

    it('gets past a crowded agent with a password or a public IdentityFile', async () => {
      const agent = await startAgent(...[1, 2, 3, 4, 5, 6, 7].map((index) => keygen(`key${index}`)), near.key);
      configure(`IdentityAgent ${agent}\nUser both`);
      expect((await failure(login())).message).toContain('too many keys');
      expect((await login(password())).user).toBe('both');
      configure(`IdentityAgent ${agent}\nIdentitiesOnly yes\nIdentityFile ${write('half.pub', publicKey(near.key))}`);
      expect((await login()).user).toBe('admin');
    });

    it.each(['127.0.0.1', 'shed'])('advises a command that removes the old key recorded for %s', async (name) => {
      configure(`IdentityFile ${near.key}\nStrictHostKeyChecking no`);
      execFileSync('ssh-keygen', ['-H', '-f', write('known_hosts', `[${name}]:${near.port} ${publicKey(far.key)}`)], {
        stdio: 'ignore',
      });
      const fault = await failure(login());
      expect(fault.code).toBe('RN-PROV-002');
      execFileSync('sh', ['-c', /`(.+?)`/.exec(fault.next)![1]!], { stdio: 'ignore' });
      expect((await login()).user).toBe('admin');
    });

    it('refuses a revoked host key', async () => {
      configure(`IdentityFile ${near.key}`);
      write('known_hosts', `@revoked * ${publicKey(join(near.dir, 'host'))}`);
      expect((await failure(login())).code).toBe('RN-PROV-005');
    });

    it('gives sudo the login password after a key login, and carries binary input', async () => {
      configure(`IdentityFile ${near.key}\nUser both\nRequestTTY force\nRemoteCommand tmux`);
      const root = await (await login(password())).root();
      const stdin = randomBytes(1_000_000);
      const stdout = `0\n${createHash('sha256').update(stdin).digest('hex')}  -\n`;
      expect(await root.run({ argv: ['sh', '-c', 'id -u; sha256sum; exit 255'], stdin })).toMatchObject({
        exitCode: 255,
        stdout,
      });
    });

    it('tells wrong and expired passwords from an account without a shell', async () => {
      configure('');
      expect(await failure(login({ user: 'pi', ...password('wrong') }))).toMatchObject({
        code: 'RN-PROV-006',
        message: expect.stringContaining('the password'),
      });
      expect((await failure(login({ user: 'expired', ...password() }))).next).toContain('Set a new password');
      expect((await failure(login({ user: 'shut', identityFiles: [near.key] }))).message).toMatch(
        /does not run commands.*not available/,
      );
      configure('', far);
      expect((await login({ user: 'pi', ...password() })).user).toBe('pi');
      expect((await failure(login({ user: 'expired', ...password() }))).next).toContain('Set a new password');
    });

    it('checks the key of a jump host and logs in there with a password', async () => {
      configure(`Port ${far.port}\nIdentityFile ${far.key}\nProxyJump pi@gate`);
      expect(await login(password())).toMatchObject({ port: far.port, session: { ownAddress: null } });
      expect(shown).toEqual([`accepted ${near.hostFingerprint}`, `accepted ${far.hostFingerprint}`]);
    });

    it('queues commands beyond MaxSessions, survives a timeout and reports a lost connection', async () => {
      configure(`IdentityFile ${near.key}`);
      const { session } = await login();
      const results = await Promise.all(Array.from({ length: 16 }, () => session.run({ argv: ['sleep', '0.2'] })));
      expect(results.map(({ exitCode }) => exitCode)).toEqual(Array(16).fill(0));
      expect((await failure(session.run({ argv: ['sleep', '10'], timeoutMs: 300 }))).code).toBe('RN-PROV-009');
      expect((await session.run({ argv: ['echo', 'alive'] })).stdout).toBe('alive\n');
      expect(
        (
          await failure(
            session.run({
              argv: ['sh', '-c', 'p=$PPID; grep -q sshd /proc/$p/comm || p=$(cut -d" " -f4 /proc/$p/stat); kill -9 $p'],
            }),
          )
        ).code,
      ).toBe('RN-PROV-008');
    });
  });

  it('uses the built-in client for a plain host, after Include and Match exec', async () => {
    configure(
      `Include ${write('more', 'Host barn\nPort 2200\n')}\nIdentityFile ${near.key}\nMatch exec true\nUser plain`,
    );
    expect(await new RouteResolver(env).resolve(hostOf('shed'))).toMatchObject({ openSsh: { requiredBy: null } });
    expect((await login()).user).toBe('plain');
    configure('Hostnam x');
    expect(await failure(login())).toMatchObject({ code: 'RN-PROV-034', message: expect.stringContaining('line 2') });
  });

  it('follows ProxyCommand, or refuses it, and never reaches the machine at HostName', async () => {
    const before = near.log().match(/Accepted/g)?.length;
    const proxy = `ssh -F ${path('config')} -i ${far.key} -p ${far.port} -W 127.0.0.1:${far.port} gate`;
    configure(`IdentityFile ${near.key}\nIdentityFile ${far.key}\nProxyCommand ${proxy}`);
    expect((await login()).port).toBe(far.port);
    expect((await failure(login({ transport: 'builtin' }))).message).toContain('proxycommand');
    configure(`IdentityFile ${near.key}\nProxyCommand no-such-proxy`);
    expect(await failure(login())).toMatchObject({
      code: 'RN-PROV-001',
      message: expect.stringContaining('no-such-proxy'),
    });
    env['PATH'] = home;
    expect((await failure(login())).message).toContain('ProxyCommand');
    expect(near.log().match(/Accepted/g)?.length).toBe(before);
  });

  it('logs in with a certificate from a file or the agent', async () => {
    const signer = keygen('signer');
    const key = keygen('signed');
    execFileSync('ssh-keygen', ['-q', '-s', signer, '-I', 'test', '-n', 'admin', `${key}.pub`]);
    appendFileSync(join(near.dir, 'authorized_keys'), `cert-authority ${publicKey(signer)}`);
    configure('');
    expect((await login({ identityFiles: [key] })).user).toBe('admin');
    env['SSH_AUTH_SOCK'] = await startAgent(key);
    expect((await login()).user).toBe('admin');
    env['PATH'] = home;
    expect((await failure(login({ identityFiles: [key] }))).message).toContain('certificate');
  });

  it('unlocks a key, and names a wrong passphrase or file mode', async () => {
    copyFileSync(near.key, path('locked'));
    execFileSync('ssh-keygen', ['-q', '-p', '-a', '1', '-N', 'sésame', '-f', path('locked')]);
    configure(`IdentityFile ${path('locked')}`);
    const typing = (text: string) => ({
      secret: (question: string) => Promise.resolve(question.includes('passphrase') ? text : null),
    });
    expect((await login({}, typing('sésame'))).user).toBe('admin');
    expect((await failure(login({}, typing('nope')))).message).toMatch(/passphrase for .* is wrong/);
    chmodSync(path('locked'), 0o644);
    expect((await failure(login())).next).toContain('chmod 600');
  });

  it('falls back to OpenSSH for a post-quantum key exchange, and says when a server takes only keys', async () => {
    const hardened = await startSshd(
      [],
      ['KexAlgorithms sntrup761x25519-sha512@openssh.com', 'AuthenticationMethods publickey'],
    );
    onTestFinished(() => hardened.stop());
    configure('', hardened);
    expect((await login({ identityFiles: [hardened.key] })).port).toBe(hardened.port);
    expect((await failure(login(password()))).message).toContain('accepts no passwords');
  });

  it('refuses a name that now leads to another known machine', async () => {
    configure(`HostName localhost\nIdentityFile ${near.key}`);
    write(
      'known_hosts',
      `[localhost]:${near.port} ${publicKey(far.key)}[127.0.0.1]:${near.port} ${publicKey(join(near.dir, 'host'))}`,
    );
    expect((await failure(login())).code).toBe('RN-PROV-002');
  });

  it('asks for the password once where OpenSSH cannot multiplex', async () => {
    configure('User pi');
    const route = await new RouteResolver(env, 'openssh').resolve(hostOf('shed'));
    const ask = vi.fn<() => Promise<string>>().mockResolvedValue('raspberry');
    const session = await openSsh(
      { ...route, openSsh: { ...route.openSsh!, multiplex: false } },
      {
        secrets: { password: ask, passphrase: ask, challenge: ask },
        hostKeys: { mode: 'accept-new', confirm: () => Promise.resolve(false) },
      },
    );
    onTestFinished(() => session.close());
    expect((await session.run({ argv: ['cat'], stdin: 'input' })).stdout).toBe('input');
    expect(ask).toHaveBeenCalledOnce();
  });

  it('names requiretty, with a sudoers line that fixes it', async () => {
    appendFileSync(join(far.dir, 'sudoers'), 'Defaults requiretty\n');
    configure(`IdentityFile ${far.key}`, far);
    const { root } = await login();
    appendFileSync(join(far.dir, 'sudoers'), `${/`(Defaults.+?)`/.exec((await failure(root())).next)![1]}\n`);
    expect((await (await root()).run({ argv: ['id', '-u'] })).stdout).toBe('0\n');
  });
});
