/** The file of `robonet apply`, read into configuration edits, definitions and paths. */
import * as z from 'zod';
import type { Setting } from '#agent/features/cluster/config/public/catalog.ts';
import type { ChangeRequest } from '#agent/features/cluster/config/contract.ts';
import { serviceName, type ServiceSpec, serviceSpec } from '#agent/features/deploy/services/public/spec.ts';
import {
  fileKeyOf,
  readFields,
  SERVICE_FIELDS,
  type ServiceField,
  shellWords,
  VALUE_KINDS,
} from '#agent/features/deploy/services/public/fields.ts';
import { isMap } from '#agent/platform/config/values.ts';
import { MAIN_CONTAINER } from '#agent/features/deploy/services/public/containers.ts';
import { grantSchema } from '#agent/platform/sandbox/grant.ts';
import { imageReference } from '#agent/platform/workloads/container-spec.ts';
import type { FileProblem } from '#core/node/user-files/problem.ts';
import { readSettings } from '#core/node/user-files/read-settings.ts';
import type { Parsed } from '#core/terminal/parsed.ts';
import { filesSection, type MachineSections, packagesSection } from './machine-sections.ts';

type Edit = ChangeRequest['edits'][number];

export interface MeshFile extends MachineSections {
  /** The paths of the workflow files. Undefined if the apply file has no `workflows` section. */
  readonly workflows: readonly string[] | undefined;
  readonly apps: ReadonlyMap<string, z.infer<typeof app>>;
  readonly edits: readonly Edit[];
  readonly services: ReadonlyMap<string, { readonly spec: ServiceSpec; readonly envFiles: readonly string[] }>;
}

const quantity = (parse: (text: string) => Parsed<number>): z.ZodType<number, string> =>
  z.string().transform((text, context) => {
    const result = parse(text);
    if (result.kind === 'problem') context.addIssue({ code: 'custom', message: result.problem });
    return result.kind === 'value' ? result.value : z.NEVER;
  });

const command = serviceSpec.shape.command.unwrap().unwrap().min(1);
const commandOrScript = z.union([z.string().min(1), command]);

function fieldSchema({ field, kind, expected }: ServiceField): z.ZodType {
  const stored = serviceSpec.shape[field].unwrap() as z.ZodType<unknown, number>;
  const { parse } = VALUE_KINDS[kind];
  // YAML has numbers, but no durations or sizes.
  const typed = parse === undefined || kind === 'number' ? stored : quantity(parse).pipe(stored);
  return (kind === 'command' ? commandOrScript.transform(shellWords) : typed).optional().describe(expected);
}

const { needs, on, env, secrets, port } = serviceSpec.shape;
const service = z
  .strictObject({
    image: imageReference.optional().describe('a container image, such as nginx:1.27'),
    container_port: port.describe('the port inside the container, if it differs from `port`'),
    command: commandOrScript.optional().describe('a shell command, or a list of the program and its arguments'),
    needs: z.union([needs.unwrap(), z.array(z.string())]).default(''),
    on,
    env,
    secrets,
    port: port.describe('a port from 1 to 65535'),
    ...(Object.fromEntries(SERVICE_FIELDS.map((each) => [fileKeyOf(each), fieldSchema(each)])) as object),
    env_file: z.array(z.string().min(1)).default([]).describe('paths of environment files, relative to this file'),
    publish: serviceSpec.shape.publish.describe('a map such as {name: wiki}, or {} for the defaults'),
    ...grantSchema.shape,
  })
  .refine((given) => given.command !== undefined || given.image !== undefined, {
    path: ['command'],
    error: 'expected a command, or an image',
  })
  .refine((given) => given.container_port === undefined || (given.image !== undefined && given.port !== undefined), {
    path: ['container_port'],
    error: 'needs `image` and `port`',
  })
  .transform((given) => {
    const { image, container_port: inner, command: words = [] } = given;
    const values = new Map<string, unknown>(Object.entries(given));
    const grant = [...values].filter(([key, value]) => key in grantSchema.shape && value !== undefined);
    const ports = inner === undefined ? undefined : [{ host: given.port, container: inner }];
    const spec: ServiceSpec = {
      command: image === undefined ? shellWords(words) : [],
      ...(image !== undefined && {
        containers: { [MAIN_CONTAINER]: { image, command: words.length === 0 ? undefined : shellWords(words), ports } },
      }),
      replicas: 1,
      needs: [given.needs].flat().join(','),
      on: given.on,
      env: given.env,
      secrets: given.secrets,
      port: given.port,
      publish: given.publish,
      grant: grant.length === 0 ? undefined : Object.fromEntries(grant),
      ...readFields((field) => values.get(fileKeyOf(field))),
    };
    return { spec, envFiles: given.env_file };
  });

const paths = z.array(z.string().min(1));
const app = z.strictObject({
  file: paths.min(1).describe('Compose files or their folder, relative to this file'),
  profiles: z.array(z.string()).default([]),
  env_file: paths.default([]).describe('instead of .env'),
});

export function readMeshFile(
  text: string,
  catalog: readonly Setting[],
): MeshFile | { readonly problems: readonly FileProblem[] } {
  const layer = (...without: readonly string[]): z.ZodType =>
    layerSchema(catalog.filter(({ name }) => !without.includes(name)));
  const schema = z.strictObject({
    settings: layer('name', 'labels').optional(),
    labels: z
      .record(z.string().regex(/^[^=]+=.+$/), layer('name', 'labels'))
      .optional()
      .describe('settings under labels such as `room=attic:`'),
    nodes: z.record(z.string(), layer('name')).optional().describe('settings under node names'),
    services: z
      .record(serviceName, service)
      .optional()
      .describe('services under names of lowercase letters, digits and dashes'),
    apps: z
      .record(serviceName, app)
      .optional()
      .describe('Compose files or their folders, under names of lowercase letters, digits and dashes'),
    workflows: paths.optional().describe('a list of workflow files, relative to this file'),
    packages: packagesSection.optional(),
    files: filesSection.optional(),
  });
  // Settings are stored as typed, without the schema's defaults.
  let typed: unknown;
  const reading = readSettings(text, schema, {
    prepare: (plain) => {
      typed = plain;
      return plain;
    },
  });
  if (reading.kind === 'problems') return { problems: reading.problems };
  const { settings, labels, nodes } = isMap(typed) ? typed : {};
  return {
    edits: [
      ...editsOf(settings),
      ...entriesOf(labels).flatMap(([label, values]) => editsOf(values).map((edit) => ({ ...edit, label }))),
      ...entriesOf(nodes).flatMap(([node, values]) => editsOf(values).map((edit) => ({ ...edit, node }))),
    ],
    workflows: reading.settings.workflows,
    packages: reading.settings.packages ?? [],
    files: reading.settings.files ?? [],
    apps: new Map(Object.entries(reading.settings.apps ?? {})),
    services: new Map(Object.entries(reading.settings.services ?? {})),
  };

  function editsOf(values: unknown, prefix = ''): Edit[] {
    return entriesOf(values).flatMap(([name, value]) => {
      const key = prefix + name;
      const setting = catalog.find((each) => each.name === key);
      if (setting === undefined) return editsOf(value, `${key}.`);
      return setting.entrySchema === null
        ? [{ key, value }]
        : entriesOf(value).map(([entry, inner]) => ({ key: `${key}.${entry}`, value: inner }));
    });
  }
}

/**
 * Returns the schema of one block of settings. A feature's setting is written as `feature.name`, or nested under the
 * feature.
 */
function layerSchema(settings: readonly Setting[]): z.ZodType {
  const fields = (group: readonly Setting[], skip: number): Record<string, z.ZodType> =>
    Object.fromEntries(group.map(({ name, schema }) => [name.slice(skip), schema.optional()]));
  const byFeature = Map.groupBy(
    settings.filter(({ name }) => name.includes('.')),
    ({ name }) => name.slice(0, name.indexOf('.')),
  );
  const nested = [...byFeature].map(
    ([feature, group]) => [feature, z.strictObject(fields(group, feature.length + 1)).optional()] as const,
  );
  return z
    .strictObject({ ...Object.fromEntries(nested), ...fields(settings, 0) })
    .describe('settings as `key: value` lines');
}

function entriesOf(value: unknown): [string, unknown][] {
  return isMap(value) ? Object.entries(value) : [];
}
