/** `robonet service run` and `update`. */
import { clientFor } from '#agent/cli/connection.ts';
import { grantOf, variablesOf } from '#agent/cli/workload-options.ts';
import { approved } from '#agent/lib/approvals/approval.ts';
import { confirm } from '#agent/lib/approvals/run-operation.ts';
import { pullImages } from '#agent/lib/images/pull-progress.ts';
import { publishOf } from '#agent/lib/ingress/publish-options.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { describePrivileges, describeProgram, MAIN_CONTAINER } from '#agent/lib/services/containers.ts';
import type { ServiceSpec } from './contract.ts';
import { readEnvFiles } from '#agent/lib/services/env-file.ts';
import { errors } from '#agent/lib/services/errors.ts';
import { awaitRollout, reportRollout, viewOf } from '#agent/lib/services/rollout-progress.ts';
import { rolledBack } from '#agent/lib/services/versions.ts';
import { parseVolume, reportVolumes, withVolumes } from '#agent/lib/services/volume-options.ts';

const UNSET = new Map<string, Partial<ServiceSpec>>([
  ['needs', { needs: '' }],
  ['on', { on: [] }],
  ['port', { port: undefined, health: undefined }],
  ['health', { health: undefined }],
  ['health-cmd', { healthCommand: undefined }],
  ['start-period', { startPeriodMs: undefined }],
  ['stop-timeout', { stopTimeoutMs: undefined }],
  ['image', { containers: undefined }],
  ['memory', { memoryBytes: undefined }],
  ['grant', { grant: undefined }],
  ['volume', { volumes: undefined }],
  ['publish', { publish: undefined }],
]);

export async function runService(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  if (invocation.arguments.length < 2 && invocation.text('image') === undefined)
    throw new Fault('RN-CLI-001', 'give a name and a command: `robonet service run NAME -- COMMAND`, or --image IMAGE');
  return deploy(
    invocation,
    context,
    withOptions({ command: [], replicas: 1, needs: '', on: [], env: {}, secrets: {} }, invocation),
    0,
  );
}

export async function updateService(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { name, spec, previous, revision } = await viewOf(clientFor(invocation), invocation.argument(0) ?? '', context);
  const isRollback = invocation.flag('rollback');
  if (isRollback && previous === null)
    throw new Fault(errors['RN-SERVICE-002'], `${name} has no earlier healthy version`, {
      next: 'Give the new command or options instead.',
    });
  const kept = invocation.texts('unset').reduce<ServiceSpec>(without, {
    ...(isRollback && previous !== null ? rolledBack(spec, previous) : spec),
    ...(invocation.flag('restart') ? { generation: revision } : {}),
  });
  return deploy(invocation, context, withOptions(kept, invocation), revision);
}

export async function restoreService(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const name = invocation.argument(0) ?? '';
  const history = await clientFor(invocation).call('services.history', { name }, { signal: context.signal });
  const last = history.findLast(({ spec }) => spec !== null)?.spec;
  if (last == null || history.at(-1)?.spec !== null)
    throw new Fault(errors['RN-SERVICE-002'], `${name} is not stopped`, {
      next: `To undo an update, run \`robonet service update ${name} --rollback\`.`,
    });
  return deploy(invocation, context, withOptions(last, invocation), 0);
}

function without(spec: ServiceSpec, field: string): ServiceSpec {
  if (UNSET.has(field)) return { ...spec, containers: containersWithout(spec, field), ...UNSET.get(field) };
  const known = [...UNSET.keys(), ...Object.keys({ ...spec.env, ...spec.secrets })];
  if (!known.includes(field)) throw new Fault('RN-CLI-001', `cannot unset '${field}'; choose from ${known.join(', ')}`);
  const omit = (variables: ServiceSpec['env']): ServiceSpec['env'] =>
    Object.fromEntries(Object.entries(variables).filter(([name]) => name !== field));
  return { ...spec, env: omit(spec.env), secrets: omit(spec.secrets) };
}

/** Takes back what `--port` and `--volume` added. */
function containersWithout({ containers, port }: ServiceSpec, field: string): ServiceSpec['containers'] {
  const own = containers?.[MAIN_CONTAINER];
  if (own === undefined) return containers;
  const ports = own.ports?.filter(({ host }) => field !== 'port' || host !== port);
  return {
    ...containers,
    [MAIN_CONTAINER]: {
      ...own,
      ports,
      mounts: own.mounts?.filter(({ type }) => field !== 'volume' || type !== 'volume'),
    },
  };
}

function withOptions(base: ServiceSpec, invocation: Invocation): ServiceSpec {
  const command = invocation.arguments.slice(1);
  const on = invocation.texts('on');
  const grant = grantOf(invocation);
  const check = invocation.text('healthCmd');
  return {
    ...base,
    command: command.length > 0 ? command : base.command,
    replicas: invocation.number('replicas') ?? base.replicas,
    needs: invocation.texts('needs').join(',') || base.needs,
    on: on.length > 0 ? on : base.on,
    env: { ...base.env, ...readEnvFiles(invocation.texts('envFile')), ...variablesOf(invocation, 'env') },
    secrets: { ...base.secrets, ...variablesOf(invocation, 'secret') },
    port: invocation.text('port')?.split(':').map(Number)[0] ?? base.port,
    health: invocation.text('health') ?? base.health,
    healthCommand: check === undefined ? base.healthCommand : ['sh', '-c', check],
    startPeriodMs: invocation.number('startPeriod') ?? base.startPeriodMs,
    stopTimeoutMs: invocation.number('stopTimeout') ?? base.stopTimeoutMs,
    memoryBytes: invocation.number('memory') ?? base.memoryBytes,
    volumes: withVolumes(base.volumes, invocation.texts('volume').map(parseVolume)),
    publish: publishOf(base.publish, invocation),
    grant: grant === undefined ? base.grant : { ...base.grant, ...grant },
    ...containerOptions(base, invocation),
  };
}

/** `--image`, the command, `--volume` and `--port HOST:CONTAINER` describe a service's only container. */
function containerOptions(base: ServiceSpec, invocation: Invocation): Partial<ServiceSpec> {
  const image = invocation.text('image');
  const words = invocation.arguments.slice(1);
  const [host, inner] = invocation.text('port')?.split(':').map(Number) ?? [];
  const volumes = invocation.texts('volume').map(parseVolume);
  const all = Object.entries(base.containers ?? {});
  if (image === undefined && all.length === 0 && inner !== undefined)
    throw new Fault('RN-CLI-001', '--port HOST:CONTAINER needs --image');
  if (image === undefined && (all.length === 0 || (words.length + volumes.length === 0 && host === undefined)))
    return {};
  if (all.length > 1)
    throw new Fault('RN-CLI-001', 'this service has several containers; change them in its Compose file');
  const [name, own] = all[0] ?? [MAIN_CONTAINER, { image: image ?? '' }];
  const mapped = own.ports?.find((each) => each.host === base.port);
  const container = inner ?? mapped?.container;
  const ports =
    host === undefined || container === undefined
      ? own.ports
      : [...(own.ports ?? []).filter((each) => each !== mapped), { host, container }];
  const added = volumes.map(({ name: source, target }) => {
    const earlier = own.mounts?.find((mount) => mount.type === 'volume' && mount.source === source);
    return { type: 'volume', source, target: target ?? earlier?.target ?? `/${source}` } as const;
  });
  const kept = (own.mounts ?? []).filter(
    (mount) =>
      !added.some(
        ({ source, target }) => mount.target === target || (mount.type === 'volume' && mount.source === source),
      ),
  );
  const mounts = added.length === 0 ? own.mounts : [...kept, ...added];
  const changed = {
    ...own,
    ...(image !== undefined && { image, pin: undefined }),
    command: words.length > 0 ? words : own.command,
    ports,
    mounts,
  };
  return { command: [], containers: { [name]: changed } };
}

async function deploy(
  invocation: Invocation,
  context: VerbContext,
  given: ServiceSpec,
  ifRevision: number,
): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const name = invocation.argument(0) ?? '';
  const spec =
    given.containers === undefined
      ? given
      : {
          ...given,
          containers: await pullImages(client, given.containers, context, { dryRun: invocation.flag('dryRun') }),
        };
  const input = {
    name,
    spec,
    ifRevision,
    reason: invocation.text('reason'),
    ...(invocation.flag('adopt') && { adopt: true }),
  };
  const { change, diff, needsApproval, version } = await client.call(
    'services.apply',
    { ...input, dryRun: true },
    { signal },
  );
  if (invocation.flag('dryRun')) {
    const what = `${change === 'created' ? 'create' : 'update'} ${name}${needsApproval ? ' after approval' : ''} (${diff.join('; ')})`;
    return sayWould(context, change === 'unchanged' ? `leave ${name} unchanged` : printable(what));
  }
  if (change !== 'created')
    output.note(...(diff.length === 0 ? ['The definition is unchanged.'] : diff.map((line) => printable(line))));
  if (needsApproval) {
    output.note(
      printable(`About to run \`${describeProgram(spec)}\` as service ${name} with ${describePrivileges(spec)}.`),
    );
    if (!invocation.flag('yes')) await confirm(signal);
  }
  const { request } = await client.call('services.apply', input, { signal });
  await approved(client, { request, value: null }, context);
  const view = invocation.flag('detach')
    ? await viewOf(client, name, context)
    : await awaitRollout(client, name, version, context, invocation.flag('rollback'));
  if (spec.volumes !== undefined) await reportVolumes(client, name, context);
  output.document('service-status', view);
  return reportRollout(view, version, context, invocation.flag('detach') && change !== 'unchanged');
}
