import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { resolveWithoutOpenSsh } from './client-config.ts';
import { nameProblem, parseHostTarget } from './host-name.ts';

const home = mkdtempSync(join(tmpdir(), 'home-'));
mkdirSync(join(home, '.ssh', 'more'), { recursive: true });
afterAll(() => rmSync(home, { recursive: true }));

function route(host: string, config: string, override = {}) {
  writeFileSync(join(home, '.ssh', 'config'), config);
  return resolveWithoutOpenSsh(
    { host, user: null, port: null },
    {
      home,
      user: 'me',
      agentSocket: '/run/agent',
      override: { user: null, port: null, identityFiles: [], ...override },
    },
  );
}

describe('the ssh client configuration', () => {
  const config =
    'Host kitchen\n  HostName 192.168.1.20\n  User pi\n  Port 2222\n  IdentityFile ~/.ssh/kitchen\n  UserKnownHostsFile ~/.ssh/lab_hosts\n  ProxyJump door@bastion:2200\nHost bastion\n  HostName gate.example.org\nHost *\n  User everybody\n';

  it('turns an alias into address, user, port, key, known_hosts file and jump', () => {
    expect(route('kitchen', config)).toMatchObject({
      name: 'kitchen',
      address: '192.168.1.20',
      user: 'pi',
      port: 2222,
      identityFiles: [`${home}/.ssh/kitchen`],
      knownHostsFiles: [`${home}/.ssh/lab_hosts`],
      jumps: [{ name: 'bastion', address: 'gate.example.org', user: 'door', port: 2200 }],
    });
  });

  it('lets the command line win, but not on the way through', () => {
    const found = route('kitchen', config, { user: 'root', port: 22 });
    expect(found).toMatchObject({ user: 'root', port: 22, jumps: [{ user: 'door', port: 2200 }] });
  });

  it('has sensible defaults without any configuration', () => {
    expect(route('pi.local', '')).toMatchObject({
      address: 'pi.local',
      user: 'me',
      port: 22,
      agentSocket: '/run/agent',
      knownHostsFiles: [`${home}/.ssh/known_hosts`],
      jumps: [],
    });
  });

  it('never evaluates Match exec, and refuses a jump that leads back to itself', () => {
    expect(route('x', 'Match exec "touch /tmp/must-not-happen"\n  User evil\n').user).toBe('me');
    expect(() => route('a', 'Host a\n  ProxyJump b\nHost b\n  ProxyJump a\n')).toThrow(
      expect.objectContaining({ code: 'RN-PROV-034' }),
    );
  });

  it('refuses a HostName that is no host name', () => {
    expect(() => route('a', 'Host a\n  HostName "$(id)"\n')).toThrow(expect.objectContaining({ code: 'RN-PROV-034' }));
  });

  it('follows Include below ~/.ssh', () => {
    writeFileSync(join(home, '.ssh', 'more', 'lab'), 'Host lab\n  HostName 10.0.0.9\n');
    expect(route('lab', 'Include more/*\n').address).toBe('10.0.0.9');
  });

  it.each([
    'ProxyCommand nc %h %p',
    'CanonicalizeHostname yes',
    'BindInterface eth1',
    'BindAddress 10.0.0.2',
    'AddressFamily inet6',
  ])('refuses %s by name, only where it applies', (line) => {
    expect(() => route('a', `Host a\n ${line}\n`)).toThrow(line.split(' ')[0]);
    expect(route('b', `Host a\n ${line}\n`).address).toBe('b');
  });

  it('refuses a destination that depends on Match exec, and a UTF-16 file', () => {
    expect(() => route('a', 'Match exec true\n HostName b\n')).toThrow(/Match condition above line 2/);
    expect(() => route('a', Buffer.from('Host a\n HostName b', 'utf16le').toString())).toThrow(/not UTF-8/);
  });

  it('agrees with ssh -G on generated configurations', async () => {
    const included = join(home, '.ssh', 'with space');
    const headers = [
      'Host a',
      'host b',
      'Host * !a',
      'HOST=? c',
      'Match host one',
      'Match originalhost a,b',
      'Match all',
    ];
    const lines = [
      ...headers,
      'HostName one',
      '\thostname = two',
      'HostName %h.lan',
      'Port 23 # note',
      'port="24"',
      'User pi',
      '# Port 9',
      '',
    ];
    const file = (more: string[]) => fc.array(fc.constantFrom(...lines, ...more), { minLength: 4, maxLength: 10 });
    await fc.assert(
      fc.property(
        file(Array<string>(4).fill(`Include "${included}"`)),
        file([]),
        fc.constantFrom('\n', '\r\n'),
        (outer, inner, end) => {
          writeFileSync(included, inner.join(end));
          const { address, port, user } = route('a', [...outer, 'Host *', 'User me'].join(end));
          const expected = execFileSync('ssh', ['-GT', '-F', join(home, '.ssh', 'config'), 'a'], {
            encoding: 'utf8',
          }).match(/^(user|hostname|port) .*/gm);
          expect([`user ${user}`, `hostname ${address}`, `port ${port}`]).toEqual(expected);
        },
      ),
      { seed: 1, numRuns: 80 },
    );
  }, 60_000);
});

describe('host names', () => {
  it.each([
    ['pi@192.168.1.5:2222', { host: '192.168.1.5', user: 'pi', port: 2222 }],
    ['kitchen', { host: 'kitchen', user: null, port: null }],
    ['pi@[fe80::1%eth0]:22', { host: 'fe80::1%eth0', user: 'pi', port: 22 }],
    ['2001:db8::1', { host: '2001:db8::1', user: null, port: null }],
  ])('%s is understood', (text, target) => {
    expect(parseHostTarget(text)).toEqual({ kind: 'target', target });
  });

  it.each(['', '-oProxyCommand=reboot', 'a b', '$(reboot)', 'pi;id@host', 'host:99999', 'host:', 'a/b', 'pi@'])(
    '%j is refused',
    (text) => {
      expect(parseHostTarget(text).kind).toBe('problem');
    },
  );

  it('whatever passes contains nothing a shell would notice', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        if (nameProblem(text) === null) expect(text).toMatch(/^[A-Za-z0-9_.:%][A-Za-z0-9_.:%-]*$/);
      }),
    );
  });
});
