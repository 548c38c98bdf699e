/**
 * The interim proxy serves this node's names while its agent restarts. It is the stopping agent's executable, in its
 * own systemd unit, with fixed routes.
 */
import { once } from 'node:events';
import { createSecureContext } from 'node:tls';
import type { Port } from '#agent/platform/machine/machine.ts';
import { outputOf } from '#agent/platform/sandbox/execution.ts';
import { invocationOf, killLeftovers } from '#agent/platform/sandbox/systemd-run.ts';
import { bind, spawnWithLowPorts } from '#agent/platform/workloads/ports.ts';
import { MINUTE } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Certificates } from './certificates.ts';
import { Forwarder } from './forwarder.ts';
import { type Response, sendText } from './http-messages.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import type { Listener } from './listeners.ts';
import { MulticastNames } from './multicast-names.ts';
import { Networks } from './networks.ts';
import type { Publication } from './public/publication.ts';

const AGENT_UNIT = 'robonet.service';
const UNIT = 'robonet-interim-proxy.service';

/**
 * What a stopping agent passes to its interim proxy, which is the same build. It holds private keys, so it is never
 * written to a file.
 */
export interface Routes {
  readonly mesh: string;
  readonly members: readonly (NodeView & { readonly lanAddresses: readonly string[] })[];
  readonly served: readonly Publication[];
  /** The nodes of each name's backends whose own proxy serves that name. */
  readonly proxies: Readonly<Record<string, readonly string[]>>;
  readonly listeners: readonly Listener[];
  readonly certificates: ReturnType<Certificates['list']>;
  /** The hosts of the web page. `announced` has the hosts for which this node answers by multicast DNS. */
  readonly reserved: readonly string[];
  readonly announced: readonly string[];
  /** The DNS answers, keyed by the address that receives the query, a space, and the host. */
  readonly dns: Readonly<Record<string, string | null | undefined>>;
}

export interface InterimProxy {
  isRunning(): boolean;
  /** Whether systemd will start this stopping agent again. */
  isNeeded(): Promise<boolean>;
  /** Starts the interim proxy. Calls `closePorts` once the proxy is ready to open the ports. */
  start(routes: Routes, closePorts: () => void): Promise<void>;
  stop(): Promise<void>;
}

const isAgentUnit = (): boolean => invocationOf(AGENT_UNIT) === process.env['INVOCATION_ID'];

export const INTERIM_PROXY: Port<InterimProxy> = {
  name: 'the interim proxy',
  deadlines: { isNeeded: LIMITS.interimStartMs / 2, start: LIMITS.interimStartMs, stop: MINUTE },
  linux: () => ({
    isRunning: () => invocationOf(UNIT) !== '' && isAgentUnit(),
    isNeeded: async () =>
      isAgentUnit() && !(await outputOf(['systemctl', 'list-jobs', AGENT_UNIT])).stdout.includes(' stop '),
    start: async (routes, closePorts) => {
      const unit = { name: UNIT, description: 'serves names for roboNet', variables: { ROBONET_PROGRAM: 'proxy' } };
      const { child, reply } = spawnWithLowPorts(unit, LIMITS.interimMsMax);
      child.send(routes);
      await reply;
      closePorts();
      await new Promise((resolve) => child.send('listen', resolve));
    },
    stop: () => killLeftovers(UNIT),
  }),
};

/** The entry point of the interim proxy's process. */
export async function serveInterim(): Promise<void> {
  const [{ mesh, members, served, proxies, listeners, certificates, reserved, announced, dns }] = (await once(
    process,
    'message',
  )) as [Routes];
  const networks = new Networks(
    { list: () => members },
    (node) => members.find(({ aid }) => aid === node)?.lanAddresses ?? [],
  );
  networks.hops = { tunnelTo: () => undefined, hasProxy: (node, name) => proxies[name]?.includes(node) === true };
  networks.refresh();
  const byHost = new Map(certificates.map((each) => [each.host, { ...each, context: createSecureContext(each.pair) }]));
  const handle = (_request: unknown, response: Response): void => sendText(response, 503, 'the agent is restarting');
  const forwarder = new Forwarder(
    {
      networks,
      directory: {
        authority: undefined,
        ownHosts: undefined,
        page: { name: '', handle },
        isReserved: (host) => reserved.includes(host),
      },
      certificates: { find: (host) => byHost.get(host), authorityForAddresses: undefined },
      resolve: (host, asked) => dns[`${asked} ${host}`],
    },
    { open: (binding) => bind({ ...binding, reusePort: true }) },
  );
  forwarder.route(served, members.find(({ self }) => self)?.aid ?? '');
  const names = new MulticastNames(() => mesh);
  await names.set(networks.lans, () => new Map(announced.map((host) => [host, true])));
  if (announced[0] !== undefined) await names.probe(networks.lans, announced[0]);
  process.once('message', () => forwarder.listeners.set(listeners)).send?.('ready');
}
