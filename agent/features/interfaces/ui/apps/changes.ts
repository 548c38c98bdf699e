/** The buttons that install or change an app. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { removeService } from '#agent/features/deploy/services/public/changes.ts';
import { restartContainers } from '#agent/features/deploy/services/public/replica-changes.ts';
import type { Rendered } from '#agent/features/deploy/catalog/contract.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { PRIVATE_VALUES } from '#agent/features/deploy/services/public/containers.ts';
import { deployAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import { serviceName } from '#agent/features/deploy/services/public/spec.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, ActionLook, Field, Preview, Values } from '#agent/platform/contract/panel.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { mountedDifferences } from './file-differences.ts';
import { START_PANEL } from '../panels/protocol.ts';
import { deployService } from '#agent/features/deploy/services/public/deploy-change.ts';
import type { DeployRequest } from '#agent/features/deploy/services/public/deployment.ts';

const COMPOSE_FILE = 'compose.yaml';
const ENV_FILE = '.env';
/** The form field for an app's name. The field's own name has a space, so it cannot collide with a variable's name. */
export const NAME_FIELD: Field = {
  name: 'app name',
  label: 'Name',
  hint: 'Lowercase letters, digits and dashes. It answers at NAME.local.',
};

export function installAction(
  api: ApiCaller,
  look: ActionLook,
  filesOf: (name: string, values: Values) => Promise<Rendered> | Rendered,
): Action {
  const warnings = new WeakMap<DeployRequest, readonly string[]>();
  const requestOf = async (values: Values): Promise<DeployRequest> => {
    const name = (values[NAME_FIELD.name] ?? '').trim().toLowerCase().replace(/\s+/g, '-');
    if (!serviceName.safeParse(name).success)
      throw new Fault(ERROR_CODE.invalidCommandLine, `An app cannot be named "${name}".`, {
        next: 'Use at most 40 of the letters a to z, digits and dashes.',
      });
    const present = (await api.call('services.list', {})).find((each) => each.name === name);
    if (present !== undefined && !(COMPOSE_FILE in values && (await hasLostValues(api, present))))
      throw new Fault(ERROR_CODE.invalidCommandLine, `${name} is already installed.`, { next: 'Choose another name.' });
    const { compose, env, warnings: ofCatalog } = await filesOf(name, values);
    const files = { [COMPOSE_FILE]: compose, ...(env.trim() !== '' && { [ENV_FILE]: env }) };
    const target = { kind: 'compose', source: { files } } as const;
    const request = { name, target, ifRevision: present?.revision ?? 0 };
    const replacement = present === undefined ? [] : [`This replaces the files and lost passwords of ${name}.`];
    warnings.set(request, [...replacement, ...ofCatalog]);
    return request;
  };
  return changeAction(api, deployService, requestOf, {
    ...look,
    submit: 'Install',
    check: (request) => checkFiles(api, request, warnings.get(request)),
    after: (_outcome, _values, { name }) => ({ link: { panel: START_PANEL, item: name } }),
  });
}

/** Returns the errors of a request's Compose files with their lines, or else their warnings after `warnings`. */
export async function checkFiles(
  api: ApiCaller,
  { name, target }: DeployRequest,
  warnings: readonly string[] = [],
): Promise<Partial<Preview>> {
  const found = await api.call('services.check', { name, target });
  if (found.errors.length > 0)
    return { errors: found.errors.map(({ file, line, text }) => ({ field: file, line, text })) };
  return { warnings: [...warnings, ...found.warnings.map(({ file, line, text }) => `${file}, line ${line}: ${text}`)] };
}

async function hasLostValues(api: ApiCaller, { spec }: ServiceView): Promise<boolean> {
  const secret = (await api.call('secrets.list', {})).find(({ name }) => name === spec.secrets[PRIVATE_VALUES]);
  return secret?.nodes.length === 0 && (secret.sharedWith ?? []).length === 0;
}

export function pasteAction(api: ApiCaller): Action {
  const fields: readonly Field[] = [
    NAME_FIELD,
    { name: COMPOSE_FILE, label: COMPOSE_FILE, kind: 'code' },
    {
      name: ENV_FILE,
      label: ENV_FILE,
      kind: 'code',
      optional: true,
      hint: 'One NAME=value on each line. These values are kept private.',
    },
  ];
  return installAction(api, { label: 'Paste a Compose file', fields }, (_name, values) => ({
    compose: values[COMPOSE_FILE] ?? '',
    env: values[ENV_FILE] ?? '',
    warnings: [],
  }));
}

export function updateAction(api: ApiCaller, { name, spec }: ServiceView): Action {
  return deployAction(
    api,
    name,
    { kind: 'update' },
    { label: 'Update', show: ({ resolved }) => ({ differences: mountedDifferences(spec, resolved.spec) }) },
  );
}

/** Returns the button that ends an update whose new version has not become healthy. */
export function endUpdateAction(api: ApiCaller, { name }: Pick<ServiceView, 'name'>): Action {
  const warnings = [`The new version of ${name} stops, and the earlier one starts.`];
  return deployAction(api, name, { kind: 'rollback' }, { label: 'End this update', warnings });
}

/**
 * Returns the button that restarts an app. It restarts the containers directly where possible, because a deployment
 * would make a new version, which needs an approval if the app has secrets.
 */
export function restartAction(api: ApiCaller, { name, spec, replicas }: ServiceView, node?: string): Action {
  const unfinished = replicas.flatMap(({ containers = [] }) => containers.filter(({ state }) => state !== 'completed'));
  const running = [...new Set(unfinished.map((container) => container.name))];
  if (spec.containers === undefined || running.length === 0)
    return deployAction(api, name, { kind: 'restart' }, { label: 'Restart' });
  const label = node === undefined ? 'Restart' : 'Restart here';
  return changeAction(api, restartContainers, { name, containers: running, node }, { label });
}

export function removeAction(api: ApiCaller, { name }: ServiceView): Action {
  const warnings = ['Its volumes are kept, and you can reinstall it on its page or under "Install an app".'];
  return changeAction(api, removeService, { name }, { label: 'Remove', danger: true, warnings });
}
