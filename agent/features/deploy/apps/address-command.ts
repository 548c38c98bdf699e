/** `robonet app address` and `app move`. */
import { isIPv4 } from 'node:net';
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { publishOf } from '#agent/features/deploy/ingress/public/publish-options.ts';
import {
  describePorts,
  hostOf,
  nodePortsOf,
  usesNodeAddress,
} from '#agent/features/deploy/services/public/addresses.ts';
import { moveApp } from '#agent/features/deploy/services/public/changes.ts';
import { runDeployment } from '#agent/features/deploy/services/public/deploy.ts';
import { awaitStart, memberOf } from '#agent/features/deploy/services/public/replica-changes.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { runMove } from '#agent/features/deploy/volumes/public/move-command.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { findApp } from './find-app.ts';

export async function address(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const [first, second] = invocation.arguments;
  const omitsApp = second === undefined && /^\d+\.[\d.]+$/.test(first ?? '');
  const floating = omitsApp ? first : second;
  const isRemoval = invocation.flag('remove');
  if (floating !== undefined && (isRemoval || !isIPv4(floating)))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      printable(isRemoval ? '--remove takes no address' : `'${floating}' is not an IPv4 address`),
      { next: "Choose a free address of your LAN, outside your router's DHCP range, such as 192.168.1.53." },
    );
  const app = await findApp(clientFor(invocation), omitsApp ? undefined : first, context);
  const { name, spec, revision } = app;
  let publish = publishOf(spec.publish, invocation);
  if (floating !== undefined) publish = { ...(publish ?? { http: false }), address: floating };
  if (isRemoval) publish = publish && { ...publish, address: undefined };
  if (publish === spec.publish && !isRemoval) return showAddresses(app, invocation, context);
  const { http, ports = [] } = spec.publish ?? {};
  if (!isRemoval && !usesNodeAddress(spec) && ports.length === 0 && typeof http !== 'number')
    throw new Fault(ERROR_CODE.invalidCommandLine, `${name} has no port that other machines may reach`, {
      next: 'List one under `ports` in its Compose file. For a web port on 127.0.0.1, add `publish: true` under x-robonet.',
    });
  const target = { kind: 'spec', spec: { ...spec, publish } } as const;
  return runDeployment({ name, target, ifRevision: revision }, invocation, context);
}

async function showAddresses(app: ServiceView, invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { name, spec, replicas, links = [] } = app;
  const { nodes } = await clientFor(invocation).call('status', {}, { signal: context.signal });
  const ports = nodePortsOf(spec);
  const hosts = ports.length === 0 ? [] : nodes.filter(({ aid }) => replicas.some((each) => each.aid === aid));
  const own = hosts.map((node) => `${describePorts(ports)} of ${hostOf(node)}, while it runs on ${node.name}`);
  context.output.document('app-status', app);
  context.output.line(...[...links, ...own].map(printable));
  if (links.length + own.length === 0) context.output.note(`No other machine can reach ${name} now.`);
}

export async function move(invocation: Invocation, context: VerbContext): Promise<number> {
  const named = invocation.text('to');
  const to = named ?? invocation.arguments.at(-1);
  if (to === undefined || (named !== undefined && invocation.arguments.length > 1))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'name one node: `robonet app move APP NODE`');
  const omitsApp = named === undefined && invocation.arguments.length === 1;
  const { name, spec } = await findApp(clientFor(invocation), omitsApp ? undefined : invocation.argument(0), context);
  const movesVolumes = spec.volumes !== undefined && spec.mode !== 'global' && spec.on.length !== 1;
  if (!movesVolumes) return runChange(moveApp, { name, to }, invocation, context, { document: 'app-spread' });
  return runMove({ volume: name, to }, invocation, context, async (outcome, runner) => {
    const runs = spec.replicas > 0 && (await awaitStart(name, await memberOf(runner.api, to), runner));
    const skipped = runs || spec.replicas === 0 ? [] : [`${to} no longer responds.`];
    return { ...outcome, hints: runs ? [`${name} runs on ${to}.`] : [], skipped };
  });
}
