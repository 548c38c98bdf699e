/** `robonet forward`. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { findMember, membersOf } from '#agent/platform/peers/selection.ts';
import { publishedPorts } from '#agent/platform/workloads/container-spec.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { didYouMean } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { errors } from './contract.ts';

interface Forwarding {
  readonly target: string;
  /** The local port, or 0 for any free one. */
  readonly wanted: number;
  readonly port: number;
  /** Returns the AID of the node that gets the next connection. */
  readonly nodeNow: () => Promise<string>;
}

export async function forward(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const target = invocation.argument(0) ?? '';
  const members = membersOf(await client.call('status', {}, { signal }));
  const services = members.some(({ name }) => name === target)
    ? []
    : await client.call('services.list', {}, { signal });
  const service = services.find(({ name }) => name === target.replace(/^service\//, ''));
  const member = service === undefined ? findTarget(members, services, target) : undefined;
  const [wanted, port] = portsOf(invocation.argument(1), service);
  const nodeNow = async (): Promise<string> => {
    const views = member === undefined ? await client.call('services.list', { name: service?.name }, { signal }) : [];
    const node = member?.aid ?? views[0]?.replicas.find(({ state }) => state === 'healthy')?.aid;
    if (node === undefined) throw new Fault(errors.terminalNotOpened, `${target} has no healthy replica`);
    return node;
  };
  const isListening = await client.call('terminal.probe', { node: await nodeNow(), port }, { signal });
  if (!isListening) output.complain(printable(`Nothing listens on port ${String(port)} of ${target} yet.`));
  const plan = { steps: [`forward 127.0.0.1:${String(wanted)} to port ${String(port)} of ${target}`] };
  const run = (): Promise<undefined> => listen(client, { target, wanted, port, nodeNow }, context);
  return runLocalChange({ method: 'terminal.forward', plan, run }, invocation, context);
}

async function listen(
  client: AgentClient,
  { target, wanted, port, nodeNow }: Forwarding,
  { output, signal }: VerbContext,
): Promise<undefined> {
  const carry = async (socket: Socket): Promise<void> => {
    const closed = new AbortController();
    socket.on('error', () => socket.destroy()).once('close', () => closed.abort());
    const options = {
      signal: closed.signal,
      body: socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>,
    };
    // A failed connection is reset, because after an orderly close the client would take a partial response for a
    // complete one.
    const reset = (): void => {
      if (!socket.destroyed) socket.resetAndDestroy();
    };
    const response = async function* (): AsyncGenerator<Uint8Array> {
      try {
        yield* client.stream('terminal.forward', { node: await nodeNow(), port }, options);
      } catch (error) {
        reset();
        // Any other error means that the local client has disconnected.
        if (isFault(error) && error.code !== ERROR_CODE.interrupted) output.complain(printable(error.message));
        throw error;
      }
    };
    signal.addEventListener('abort', reset, { signal: closed.signal });
    await pipeline(response(), socket).catch(() => undefined); // `response` has reported it
    socket.destroy();
  };
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => void carry(socket));
  await once(server.listen(wanted, '127.0.0.1'), 'listening').catch((error: unknown) => {
    const next = `Choose another local port, as in \`robonet forward ${target} 0:${String(port)}\`.`;
    throw new Fault(errors.terminalNotOpened, `cannot listen on this computer: ${messageOf(error)}`, { next });
  });
  const localPort = (server.address() as AddressInfo).port;
  output.document('forward', { localPort, target, port });
  output.line(
    printable(`127.0.0.1:${String(localPort)} leads to port ${String(port)} of ${target}. Stop with Ctrl-C.`),
  );
  if (!signal.aborted) await once(signal, 'abort');
  server.close();
  return undefined;
}

function findTarget(members: readonly NodeView[], services: readonly ServiceView[], target: string): NodeView {
  try {
    return findMember(members, target);
  } catch (error) {
    const hint = didYouMean(
      target.replace(/^service\//, ''),
      [...members, ...services].map(({ name }) => name),
    );
    const text = printable(`no node or service is called '${target}'${hint}`);
    throw new Fault(ERROR_CODE.unknownNode, text, {
      next: 'Run `robonet nodes` or `robonet service list`.',
      cause: error,
    });
  }
}

function portsOf(text: string | undefined, service: ServiceView | undefined): readonly [local: number, remote: number] {
  const known =
    service?.spec.port ?? publishedPorts(service?.spec.containers).find(({ protocol }) => protocol === 'tcp')?.port;
  if (text === undefined && known !== undefined) return [known < 1_024 ? 0 : known, known];
  const [, first, second = first] = /^(\d{1,5})(?::(\d{1,5}))?$/.exec(text ?? '') ?? [];
  const local = Number(first);
  const remote = Number(second);
  if (!(local <= 65_535 && remote >= 1 && remote <= 65_535))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'give a port from 1 to 65535, as in 8080 or 8080:80');
  return [local, remote];
}
