/** The API of deployments. */
import type { DeployRequest } from '../public/deployment.ts';
import { serviceSpec } from '../public/spec.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { ApiContext, ApiHandlers } from '#agent/platform/contract/contract.ts';
import type { Applied } from '../public/schemas.ts';
import type { Parts } from '../cluster/parts.ts';
import { mayReadSource } from '../cluster/value-access.ts';
import type { Registry } from './registry.ts';
import { loadSource, outlineOf, publicSource, wholeSource } from '../records/stored-source.ts';
import { isOpen } from '#agent/platform/operations/view.ts';
import { isDeployment, partsOfId } from '../public/operations.ts';
import type { Preparations } from './preparations.ts';
import { checkFiles, makePlan } from './planner.ts';
import { awaitDeployment, tagged } from './watch.ts';
import { withPresentPins } from './images.ts';
import { ignoreFault } from '#core/errors/fault.ts';

type Method =
  | 'plan'
  | 'apply'
  | 'deploy'
  | 'deployment'
  | 'cancel'
  | 'check'
  | 'source'
  | 'restart'
  | 'rollback'
  | 'scale';

export function deploymentMethods(
  parts: Parts,
  registry: Registry,
  preparations: Preparations,
): Pick<ApiHandlers, `services.${Method}`> {
  const { platform, records } = parts;
  const submit = async (request: DeployRequest, context: ApiContext): Promise<Applied> =>
    preparations.submit(await makePlan(parts, registry, request, context));

  return {
    'services.plan': async (input, context) => (await makePlan(parts, registry, input, context)).plan,
    'services.deploy': async (input, context) => {
      const planned = await makePlan(parts, registry, input, context);
      const { name, version } = planned.plan;
      const id = await preparations.start(planned);
      const startedAt = platform.clock.wall();
      return tagged({ id, name, version, startedAt, phase: 'preparing', progress: [], request: null, error: null });
    },
    'services.deployment': (query, { signal }) => awaitDeployment(parts, query, signal),
    'services.cancel': async ({ id }) => {
      const operations = await platform.use('operations');
      const operation = operations.list().find((each) => each.id === partsOfId(id).operation && isDeployment(each));
      if (operation === undefined || !isOpen(operation)) return false;
      const isCommitted = operation.steps > 0 || operation.remainder !== undefined;
      if (isCommitted || preparations.liveStateOf(operation.id)?.isCommitting === true) return false;
      await operations.cancel(operation.id);
      return true;
    },
    'services.check': (input, context) => checkFiles(parts, input, context),
    'services.apply': async ({ spec: given, dryRun, ...request }, context) => {
      const spec = withPresentPins(given, (await records.definitions.get(request.name))?.value.spec);
      const planned = await makePlan(parts, registry, { ...request, target: { kind: 'spec', spec } }, context);
      return dryRun ? planned.preview : preparations.submit(planned);
    },
    'services.restart': ({ name }, context) => submit({ name, target: { kind: 'restart' } }, context),
    'services.rollback': ({ name }, context) => submit({ name, target: { kind: 'rollback' } }, context),
    'services.scale': async ({ name, replicas }, context) => {
      const { value, revision } = (await records.definitions.get(name)) ?? records.find(name);
      const spec = validate(serviceSpec, { ...value.spec, replicas: Number(replicas) });
      return submit({ name, target: { kind: 'spec', spec }, ifRevision: revision }, context);
    },
    'services.source': async ({ name, version, withPrivate }, { principal }) => {
      const reference = records.sourceOf(name, version);
      if (reference === undefined) return null;
      if (withPrivate || mayReadSource(parts, name, principal, version)) await parts.encryption.borrow(name, principal);
      if (withPrivate) return wholeSource(platform, name, reference.digest, principal);
      if (mayReadSource(parts, name, principal, version))
        return publicSource(platform, name, await loadSource(platform, reference.digest));
      // Without the key, not even the names of the files are known.
      const stored = await loadSource(platform, reference.digest).catch(ignoreFault);
      return stored === undefined ? { source: { files: {} }, withheld: ['.'], variables: [] } : outlineOf(stored);
    },
  };
}
