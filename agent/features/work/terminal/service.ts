import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { describePrincipal } from '#agent/platform/contract/principal.ts';
import { findAccount } from '#agent/platform/sandbox/accounts.ts';
import { drivePipes, driveTerminal, inTerminal, readTerminalInput } from '#agent/platform/workloads/terminal.ts';
import { Fault } from '#core/errors/fault.ts';
import { DAY, HOUR, SECOND } from '#core/time/time.ts';
import { probePort } from '#mesh/transport/probe.ts';
import { errors } from './contract.ts';
import { programOf } from '#agent/features/work/tasks/public/program.ts';

const SHELLS_MAX = 16;
const CONNECTIONS_MAX = 256;
const SHELL_MS_MAX = 7 * DAY;
const PROBE_MS = 3 * SECOND;

/**
 * A shell script that runs the given command, or else the user's login shell. It falls back to bash or sh, because a
 * system account's login shell may be nologin or missing.
 */
const LOGIN = `SHELL=$(getent passwd "$USER" | cut -d: -f7)
case $USER:$SHELL in robonet-task:* | *: | */nologin | */false) SHELL=$(command -v bash || echo /bin/sh);; esac
export SHELL; cd 2>/dev/null
[ $# -gt 0 ] && exec "$@"; exec "$SHELL" -l`;

/** Both loopback addresses, because a program that listens on `localhost` may have only the IPv6 address. */
const LOOPBACK = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];

function connectLocally(port: number, signal: AbortSignal): Socket {
  const options = { port, signal, allowHalfOpen: true, noDelay: true, autoSelectFamily: true };
  return connect({
    ...options,
    host: 'localhost',
    lookup: (_host, _options, found) => process.nextTick(found, null, LOOPBACK),
  });
}

export function start(platform: Platform): Service<'terminal'> {
  const { workloads, authority, clock } = platform;
  /** The approved and unused shells, keyed by the digest of a token that only the requester has. */
  const grants = new Map<string, { readonly user: string; readonly from: string; readonly until: number }>();
  const recordedAt = new Map<string, number>();
  const open = { shells: 0, connections: 0 };
  const refused = (text: string): Fault => new Fault(errors.terminalNotOpened, text);
  const admit = (kind: keyof typeof open, max: number): void => {
    const refusal = workloads.refusal();
    if (refusal !== null) throw refused(refusal);
    if (open[kind] >= max) throw refused(`it has ${String(max)} open ${kind}`);
  };
  const redeem = (token: string, from: string): string => {
    const digest = createHash('sha256').update(token).digest('hex');
    const grant = grants.get(digest);
    if (grant?.from !== from || grant.until < clock.now().mono)
      throw refused('this shell is not approved, or its approval was used');
    grants.delete(digest);
    return grant.user;
  };
  return {
    api: {
      'terminal.open': ({ node, ...shell }, { principal, signal, body }) =>
        platform.as(principal).streams.open(node, 'terminal.shell', shell, { signal, upload: readTerminalInput(body) }),
      'terminal.forward': ({ node, port }, { principal, signal, body }) =>
        platform.as(principal).streams.open(node, 'terminal.connect', { port }, { signal, upload: body }),
      'terminal.probe': ({ node, port }, { principal, signal }) =>
        platform.as(principal).rpc.call(node, 'terminal.probe', { port }, { signal }),
    },
    rpc: {
      'terminal.probe': async ({ port }) => {
        admit('connections', CONNECTIONS_MAX);
        for (const { address: host } of LOOPBACK)
          if ((await probePort({ host, port }, { connectMs: PROBE_MS })).kind === 'open') return true;
        return false;
      },
    },
    streams: {
      async *'terminal.shell'({ command, term, token, isPiped = false, ...size }, { from, principal, signal, upload }) {
        admit('shells', SHELLS_MAX);
        const user = token === undefined ? undefined : redeem(token, from);
        const what = `a shell ${user === undefined ? 'in the sandbox' : `as ${user}`}`;
        const login = ['/bin/sh', '-c', LOGIN, 'sh', ...command];
        const execution = (await workloads.launcher())({
          kind: 'task',
          name: `shell of ${principal.name}`,
          principal,
          id: randomBytes(16).toString('hex'),
          command: isPiped ? login : inTerminal(login, size),
          environment: { TERM: term, LANG: 'C.UTF-8' },
          timeoutMs: SHELL_MS_MAX,
          memoryBytes: null,
          grant: user === undefined ? undefined : { user },
          hasInput: true,
        });
        const data = { user: user ?? null, command: programOf(command) };
        authority.record(principal, { code: 'SHELL_OPENED', text: `${what} was opened`, data });
        open.shells += 1;
        try {
          yield* (isPiped ? drivePipes : driveTerminal)(execution, upload, signal);
        } finally {
          open.shells -= 1;
          authority.record(principal, { code: 'SHELL_CLOSED', severity: 'info', text: `${what} was closed`, data });
        }
      },
      async *'terminal.connect'({ port }, { principal, signal, upload }) {
        admit('connections', CONNECTIONS_MAX);
        const socket = connectLocally(port, signal);
        open.connections += 1;
        try {
          await once(socket, 'connect').catch(() => Promise.reject(refused(`nothing listens on port ${String(port)}`)));
          const key = `${describePrincipal(principal)} ${String(port)}`;
          const { mono } = clock.now();
          if (mono - (recordedAt.get(key) ?? -Infinity) > HOUR) {
            recordedAt.set(key, mono);
            authority.record(principal, {
              code: 'PORT_FORWARDED',
              severity: 'info',
              text: `port ${String(port)} was forwarded`,
            });
          }
          // The pipeline destroys the socket with its error, which the loop below then throws.
          pipeline(upload, socket).catch(() => undefined);
          yield* socket as AsyncIterable<Buffer>;
        } finally {
          open.connections -= 1;
          socket.destroy();
        }
      },
    },
    highRiskCommands: {
      'terminal.grant-shell': ({ user, digest }, { from }) => {
        findAccount(user);
        for (const [key, { until }] of grants) if (until < clock.now().mono) grants.delete(key);
        grants.set(digest, { user, from, until: clock.now().mono + HOUR });
        return `granted one shell as ${user}`;
      },
    },
  };
}
