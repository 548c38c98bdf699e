/** `robonet service run` and `update`. */
import { clientFor } from '#agent/cli/connection.ts';
import { grantOf, variablesOf } from '#agent/cli/workload-options.ts';
import { PUBLISH_KEYS, publishOf, withoutPublishKey } from '#agent/features/deploy/ingress/public/publish-options.ts';
import { type Layout, runDeployment } from './public/deploy.ts';
import { planDeployment } from './public/deploy-change.ts';
import { remarksOf } from './public/plan-texts.ts';
import type { Target } from './public/deployment.ts';
import { readFields, SERVICE_FIELDS, type ServiceField, shellWords } from './public/fields.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { OptionName, Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { MAIN_CONTAINER } from './public/containers.ts';
import type { ServiceSpec } from './public/spec.ts';
import { readEnvFiles } from './public/env-file.ts';
import { refused } from './public/errors.ts';
import { viewOf } from './public/follow-deployment.ts';
import { parseVolume, withVolumes } from './public/volume-options.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';

const UNSET = new Map<string, Partial<ServiceSpec>>([
  ['needs', { needs: '' }],
  ['on', { on: [] }],
  ['port', { port: undefined, health: undefined }],
  ...SERVICE_FIELDS.map(({ name, field }) => [name, { [field]: undefined }] as const),
  ['image', { containers: undefined }],
  ['env-on', { nodeEnv: undefined }],
  ['grant', { grant: undefined }],
  ['volume', { volumes: undefined }],
  ['publish', { publish: undefined }],
]);

export async function runService(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  if (invocation.arguments.length < 2 && invocation.text('image') === undefined)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'give a name and a command: `robonet service run NAME -- COMMAND`, or --image IMAGE',
    );
  return deploy(
    invocation,
    context,
    {
      kind: 'spec',
      spec: withOptions({ command: [], replicas: 1, needs: '', on: [], env: {}, secrets: {} }, invocation),
    },
    0,
  );
}

export async function updateService(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const { name, spec: current, revision } = await viewOf(client, invocation.argument(0) ?? '', context);
  const rollback = { name, target: { kind: 'rollback' }, skipPlacement: true } as const;
  const base = invocation.flag('rollback') ? (await planDeployment(client, rollback, context.signal)).spec : current;
  const kept = invocation
    .texts('unset')
    .reduce<ServiceSpec>(without, { ...base, ...(invocation.flag('restart') && { generation: revision }) });
  const spec = withOptions(kept, invocation);
  const isPlainRollback = invocation.flag('rollback') && canonicalJson(spec) === canonicalJson(base);
  return deploy(invocation, context, isPlainRollback ? rollback.target : { kind: 'spec', spec }, revision);
}

export async function restoreService(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const name = invocation.argument(0) ?? '';
  const history = await clientFor(invocation).call('services.history', { name }, { signal: context.signal });
  const last = history.findLast(({ spec }) => spec !== null)?.spec;
  if (last == null || history.at(-1)?.spec !== null)
    throw refused(`${name} is not stopped`, `To undo an update, run \`robonet service update ${name} --rollback\`.`);
  return deploy(invocation, context, { kind: 'spec', spec: withOptions(last, invocation) }, 0);
}

function without(spec: ServiceSpec, field: string): ServiceSpec {
  const key = PUBLISH_KEYS.get(field);
  if (key !== undefined) return { ...spec, publish: spec.publish && withoutPublishKey(spec.publish, key) };
  if (UNSET.has(field)) return { ...spec, containers: containersWithout(spec, field), ...UNSET.get(field) };
  const known = [...UNSET.keys(), ...PUBLISH_KEYS.keys(), ...Object.keys({ ...spec.env, ...spec.secrets })];
  if (!known.includes(field))
    throw new Fault(ERROR_CODE.invalidCommandLine, `cannot unset '${field}'; choose from ${known.join(', ')}`);
  const omit = (variables: ServiceSpec['env']): ServiceSpec['env'] =>
    Object.fromEntries(Object.entries(variables).filter(([name]) => name !== field));
  return { ...spec, env: omit(spec.env), secrets: omit(spec.secrets) };
}

/**
 * Returns the containers without the port or the mounts that `--port` or `--volume` added, when that field is unset.
 */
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

function optionValue({ name, kind }: ServiceField, invocation: Invocation): unknown {
  const value = invocation.value(name.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase()) as OptionName);
  return kind === 'command' && typeof value === 'string' ? shellWords(value) : value;
}

function withNodeVariable(nodeEnv: ServiceSpec['nodeEnv'], text: string): ServiceSpec['nodeEnv'] {
  const [, where, name = '', value = ''] = /^(.+?):(\w+)=(.*)$/s.exec(text) ?? [];
  if (where === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'write --env-on NODE:NAME=value, or KEY=VALUE:NAME=value');
  return { ...nodeEnv, [where]: { ...nodeEnv?.[where], [name]: value } };
}

function withOptions(base: ServiceSpec, invocation: Invocation): ServiceSpec {
  const command = invocation.arguments.slice(1);
  const on = invocation.texts('on');
  const grant = grantOf(invocation);
  return {
    ...base,
    command: command.length > 0 ? command : base.command,
    ...readFields((field) => optionValue(field, invocation)),
    needs: invocation.texts('needs').join(',') || base.needs,
    on: on.length > 0 ? on : base.on,
    env: { ...base.env, ...readEnvFiles(invocation.texts('envFile')), ...variablesOf(invocation, 'env') },
    nodeEnv: invocation.texts('envOn').reduce(withNodeVariable, base.nodeEnv),
    secrets: { ...base.secrets, ...variablesOf(invocation, 'secret') },
    port: invocation.text('port')?.split(':').map(Number)[0] ?? base.port,
    volumes: withVolumes(base.volumes, invocation.texts('volume').map(parseVolume)),
    publish: publishOf(base.publish, invocation),
    grant: grant === undefined ? base.grant : { ...base.grant, ...grant },
    ...containerOptions(base, invocation),
  };
}

/** Applies `--image`, the command, `--volume` and `--port HOST:CONTAINER` to the service's only container. */
function containerOptions(base: ServiceSpec, invocation: Invocation): Partial<ServiceSpec> {
  const image = invocation.text('image');
  const words = invocation.arguments.slice(1);
  const [host, inner] = invocation.text('port')?.split(':').map(Number) ?? [];
  const volumes = invocation.texts('volume').map(parseVolume);
  const all = Object.entries(base.containers ?? {});
  if (image === undefined && all.length === 0 && inner !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--port HOST:CONTAINER needs --image');
  if (image === undefined && (all.length === 0 || (words.length + volumes.length === 0 && host === undefined)))
    return {};
  if (all.length > 1)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'this service has several containers; change them in its Compose file',
    );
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

const SERVICE_LAYOUT: Layout = {
  document: 'service-status',
  printChanges({ change, lines }, _request, { output }) {
    if (change !== 'created')
      output.note(...(lines.length === 0 ? ['The definition is unchanged.'] : lines.map(printable)));
  },
  dryRun(plan, _request, { output }) {
    const { name, change, needsApproval, lines } = plan;
    output.note(...remarksOf(plan));
    const what = `${change === 'created' ? 'create' : 'update'} ${name}${needsApproval ? ' after approval' : ''}`;
    const details = lines.map((line) => printable(line).trim()).join('; ');
    return {
      steps: [change === 'unchanged' && lines.length === 0 ? `leave ${name} unchanged` : `${what} (${details})`],
    };
  },
};

function deploy(invocation: Invocation, context: VerbContext, target: Target, ifRevision: number): Promise<number> {
  const request = { name: invocation.argument(0) ?? '', target, ifRevision, adopt: invocation.flag('adopt') };
  return runDeployment({ ...request, canary: undefined }, invocation, context, { layout: SERVICE_LAYOUT });
}
