/**
 * Opens listening sockets. The agent's unit may not bind a port below 1024, so a short-lived unit with only that capability binds it and
 * passes the socket back over its standard input.
 */
import { spawn } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { MINUTE } from '#core/time/time.ts';
import { selfCommand } from '../host/self-command.ts';
import type { Port } from '../machine/machine.ts';
import { PATH } from '../sandbox/sandbox.ts';
import { systemdRun } from '../sandbox/systemd-run.ts';

export interface Binding {
  readonly protocol: 'tcp' | 'udp';
  /** Absent: every address. */
  readonly host?: string | undefined;
  readonly port: number;
}
export type Bound = Server | Socket;

const BINDER = [
  'CapabilityBoundingSet=CAP_NET_BIND_SERVICE',
  'NoNewPrivileges=yes',
  'ProtectSystem=strict',
  'ProtectHome=read-only',
  'RuntimeMaxSec=30',
];

export interface ListenerCalls {
  open(binding: Binding): Promise<Bound>;
  /** Throws if the port is not free. */
  probe(binding: Binding): Promise<void>;
}

export const listenersPort: Port<ListenerCalls> = {
  name: 'opening a port',
  deadlines: { open: MINUTE, probe: MINUTE },
  linux: () => {
    const running = new Map<string, Promise<void>>();
    return { open: openPort, probe: (binding) => probePort(binding, running) };
  },
};

async function openPort(binding: Binding): Promise<Bound> {
  try {
    return await bind(binding).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EACCES' || process.getuid?.() !== 0 || !existsSync('/run/systemd/system')) throw error;
      return bindInUnit(binding);
    });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const port = `port ${String(binding.port)}/${binding.protocol}`;
    throw new Error(
      code === 'EADDRINUSE' ? `another program uses ${port}` : `${port} cannot be opened (${code ?? message})`,
      { cause: error },
    );
  }
}

/** Simultaneous calls share one attempt, or each would find the other's socket. */
function probePort(binding: Binding, runningProbes: Map<string, Promise<void>>): Promise<void> {
  const key = JSON.stringify([binding.protocol, binding.host, binding.port]);
  const probe =
    runningProbes.get(key) ??
    openPort(binding)
      .then((bound) => void bound.close())
      .finally(() => runningProbes.delete(key));
  runningProbes.set(key, probe);
  return probe;
}

/** The program's entry in that unit. */
export async function passPort(request: string): Promise<void> {
  const exit = (): never => process.exit();
  await bind(JSON.parse(request) as Binding).then(
    (bound) => process.send?.({}, bound, {}, exit),
    ({ code }: NodeJS.ErrnoException) => process.send?.({ code }, exit),
  );
}

async function bind({ protocol, host, port }: Binding): Promise<Bound> {
  const bound = protocol === 'tcp' ? createServer() : createSocket('udp4');
  const listening = once(bound, 'listening');
  if ('listen' in bound) bound.listen({ port, host });
  else bound.bind(port, host);
  await listening.catch((error: unknown) => {
    bound.close();
    throw error;
  });
  return bound;
}

function bindInUnit(binding: Binding): Promise<Bound> {
  const variables = { ROBONET_BIND: JSON.stringify(binding), NODE_CHANNEL_FD: '0' };
  const [program = '', ...words] = systemdRun({
    description: 'opens a port for roboNet',
    mode: 'attached',
    properties: BINDER,
    variables,
    command: selfCommand(),
  });
  const child = spawn(program, words, { cwd: '/', env: { PATH }, stdio: ['ipc', 'ignore', 'pipe'] });
  let complaint = '';
  child.stderr?.on('data', (bytes) => {
    complaint += String(bytes);
  });
  return new Promise((resolve, reject) => {
    child.on('error', reject).once('close', () => reject(new Error(complaint.trim() || 'its unit ended early')));
    child.once('message', (message, handle) => {
      if (handle === undefined) return reject(Object.assign(new Error('binding failed'), message));
      resolve(handle as Bound);
    });
  });
}
