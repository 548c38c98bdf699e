/** The buttons that edit an app's stored source. Private values can be replaced, but are never sent to the browser. */
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { DeploymentView, DeployRequest } from '#agent/features/deploy/services/public/deployment.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { stepSentences } from '#agent/features/cluster/changes/public/wording.ts';
import { deployService } from '#agent/features/deploy/services/public/deploy-change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Field, Values } from '#agent/platform/contract/panel.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { checkFiles } from './changes.ts';
import { differencesOf, mountedDifferences } from './file-differences.ts';
import { failoverField, setsFailover, withFailover } from './failover.ts';
import { type InlineVariable, inlineVariables, withVariables } from './variables.ts';

const DEFAULT_FILES = /^(?:docker-)?compose(?:\.override)?\.ya?ml$/;
const ADDED = 'added variables';

interface Editable {
  readonly files: readonly (readonly [path: string, text: string])[];
  readonly variables: readonly string[];
}

const fieldNameOf = (path: string, { container, name }: InlineVariable): string => `${path} ${container} ${name}`;

export function editActions(
  api: ApiCaller,
  { name, revision, spec }: ServiceView,
  last: DeploymentView | null,
): readonly Action[] {
  const shared = {
    submit: 'Apply',
    subject: name,
    // A saved comment is a new deployment of the same revision.
    state: [revision, last?.id],
    check: (request: DeployRequest) => checkFiles(api, request),
    warnings: spec.replicas === 0 ? [`${name} is stopped, and a change starts it.`] : [],
  };
  const read = (): Promise<Editable> => readEditable(api, name);
  const change = (
    { files }: Editable,
    edit: (path: string, text: string) => string,
    variables: Values,
  ): DeployRequest => {
    const edited = files
      .map(([path, text]) => [path, edit(path, text)] as const)
      .filter(([, text], index) => text !== files[index]?.[1]);
    return { name, target: { kind: 'edit', files: Object.fromEntries(edited), variables } };
  };
  const ofVariables = async (values: Values): Promise<DeployRequest> => {
    const editable = await read();
    const replaced = Object.entries(values).filter(([key, value]) => editable.variables.includes(key) && value !== '');
    const edit = (path: string, text: string): string =>
      withVariables(text, (each) => values[fieldNameOf(path, each)] ?? each.value);
    return change(editable, edit, Object.fromEntries(replaced));
  };
  const ofFiles = async (values: Values): Promise<DeployRequest> =>
    change(await read(), (path, text) => values[path] ?? text, parseAdded(values[ADDED] ?? ''));
  const ofFailover = async (values: Values): Promise<DeployRequest> => {
    const editable = await read();
    const setting = editable.files.filter(([, text]) => setsFailover(text));
    const chosen = (setting.length > 0 ? setting : editable.files.slice(0, 1)).map(([path]) => path);
    const value = values['failover'] ?? 'automatic';
    return change(editable, (path, text) => (chosen.includes(path) ? withFailover(text, value) : text), {});
  };
  const failover = { ...shared, label: 'Failover', fields: [failoverField(spec.failover)] };
  const canFailOver = spec.volumes !== undefined && spec.mode !== 'global';
  return [
    changeAction(api, deployService, ofVariables, {
      ...shared,
      label: 'Variables',
      form: () => read().then(variableFields),
      show: ({ resolved }) => ({ differences: mountedDifferences(spec, resolved.spec) }),
    }),
    changeAction(api, deployService, ofFiles, {
      ...shared,
      label: 'Compose file',
      form: () => read().then(fileFields),
      async show(plan, { target }) {
        const { files } = await read();
        const edited = Object.entries(target.kind === 'edit' ? (target.files ?? {}) : {}).map(
          ([path, text]) => [path, text ?? ''] as const,
        );
        return {
          steps: stepSentences(plan),
          differences: differencesOf(new Map(files), new Map([...files, ...edited])),
        };
      },
    }),
    ...(canFailOver ? [changeAction(api, deployService, ofFailover, failover)] : []),
  ];
}

async function readEditable(api: ApiCaller, name: string): Promise<Editable> {
  const view = await api.call('services.source', { name });
  if (view === null)
    throw new Fault(ERROR_CODE.invalidCommandLine, `The mesh has no Compose file of ${name}.`, {
      next: inTerminal('Run `robonet app up` in its folder once.'),
    });
  const { files, composeFiles } = view.source;
  const composed = Object.entries(files).filter(([path, file]) => {
    // `app up FOLDER` names the folder among the Compose files.
    const isFolder = typeof file !== 'string' && file.content === null;
    return !isFolder && (composeFiles?.includes(path) === true || DEFAULT_FILES.test(path));
  });
  return {
    files: composed.map(([path, file]) => [
      path,
      typeof file === 'string' ? file : Buffer.from(file.content ?? '', 'base64').toString(),
    ]),
    variables: view.variables,
  };
}

function variableFields({ files, variables }: Editable): readonly Field[] {
  const inline = files.flatMap(([path, text]) =>
    inlineVariables(text).map((each) => ({
      name: fieldNameOf(path, each),
      label: `${each.name} (${each.container})`,
      value: each.value,
      optional: true,
    })),
  );
  const hidden = variables.map((name) => ({
    name,
    label: name,
    value: '',
    optional: true,
    hint: 'Private. Leave it empty to keep its value.',
  }));
  if (inline.length + hidden.length > 0) return [...inline, ...hidden];
  throw new Fault(ERROR_CODE.invalidCommandLine, 'This app has no variables.', {
    next: 'Add them in its Compose file.',
  });
}

function fileFields({ files }: Editable): readonly Field[] {
  return [
    ...files.map(([path, value]): Field => ({ name: path, label: path, kind: 'code', value })),
    {
      name: ADDED,
      label: 'New private variables',
      kind: 'code',
      optional: true,
      advanced: true,
      hint: 'One NAME=value on each line, without quotes.',
    },
  ];
}

function parseAdded(text: string): Values {
  const entries = text.split(/\r?\n/).flatMap((line, index) => {
    const [, name, value = ''] = /^\s*([\w.-]+)\s*=(.*)$/.exec(line) ?? [];
    if (name !== undefined) return [[name, value.trim()] as const];
    if (line.trim() === '') return [];
    throw new Fault(ERROR_CODE.invalidCommandLine, `Line ${index + 1} of the new variables is not NAME=value.`, {
      next: 'Correct it.',
    });
  });
  return Object.fromEntries(entries);
}
