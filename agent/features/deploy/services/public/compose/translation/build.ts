/** The `build` of a Compose service. */
import { posix } from 'node:path';
import type { BuildRequest } from '#agent/features/deploy/images/contract.ts';
import { child, entriesOf, type Field, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import type { Project } from '#agent/lib/compose/project.ts';
import type { Draft } from './draft.ts';

export interface Build {
  readonly at: Field['at'];
  readonly service: string;
  readonly image: string;
  /** True if the Compose file names the image, so that a registry may have it. */
  readonly isNamed: boolean;
  /** The name that Docker Compose gives the image, by which another Dockerfile may refer to it. */
  readonly dockerName: string;
  readonly context: string;
  /** The path of the Dockerfile, unless `options` has its text. */
  readonly file: string;
  /** The variables that a balena template can use besides the build arguments. */
  readonly variables: Readonly<Record<string, string>>;
  /** The additional contexts that are folders of this computer, by name. */
  readonly folders: ReadonlyMap<string, string>;
  /** The additional contexts that are the images of other services: the service, by the context's name. */
  readonly services: ReadonlyMap<string, string>;
  /** They are read only for the build, so that they do not become part of the app's source. */
  readonly secrets: readonly BuildSecret[];
  readonly options: Pick<BuildRequest, 'dockerfile' | 'args' | 'target' | 'noCache' | 'pull' | 'imageContexts'>;
}

/** Its value is in `file`, or else in the environment variable `variable`. */
export interface BuildSecret {
  readonly at: Field['at'];
  readonly id: string;
  readonly file: string;
  readonly variable: string;
}

const UNSUPPORTED = ['ssh', 'privileged', 'entitlements'];
const IMAGE_PREFIX = 'docker-image://';
const SERVICE_PREFIX = 'service:';

export function localImageName({ model }: Project, service: string): string {
  const words = `${textOf(child(model, 'name'))}-${service}`.toLowerCase().match(/[a-z\d]+/g) ?? [];
  return `localhost/${words.join('-')}`;
}

function secretsOf(draft: Draft, build: Field): readonly BuildSecret[] {
  return itemsOf(draft.take(build, 'secrets')).map((item) => {
    const name = textOf(child(item, 'source'));
    const declared = child(draft.project.model, 'secrets', name);
    const file = textOf(draft.take(declared, 'file'));
    const variable = textOf(draft.take(declared, 'environment'));
    if (file === '' && variable === '')
      draft.findings.error(item.at, `a build needs \`file\` or \`environment\` for the secret ${name}`);
    return { at: item.at, id: textOf(child(item, 'target')) || name, file, variable };
  });
}

/** Returns the build of a Compose service, or undefined if roboNet does not build its image. */
export function buildOf(draft: Draft, name: string, service: Field): Build | undefined {
  const build = child(service, 'build');
  if (build === undefined) return undefined;
  const text = (key: string): string => textOf(draft.take(build, key));
  const named = textOf(child(service, 'image'));
  const context = text('context');
  const contexts = entriesOf(draft.take(build, 'additional_contexts')).map(
    ([key, value]) => [key, textOf(value)] as const,
  );
  const contextsWith = (prefix: string): readonly (readonly [string, string])[] =>
    contexts.flatMap(([key, value]) => (value.startsWith(prefix) ? [[key, value.slice(prefix.length)] as const] : []));
  const isRemote =
    !context.startsWith('/') ||
    contexts.some(([, value]) => !['/', IMAGE_PREFIX, SERVICE_PREFIX].some((prefix) => value.startsWith(prefix)));
  const isolation = child(build, 'network')?.value === 'none' ? 'network: none' : undefined;
  const obstacle = isRemote ? 'a remote context' : (UNSUPPORTED.find((key) => draft.take(build, key)) ?? isolation);
  const advice = `a build with ${obstacle ?? ''} is not supported; build it yourself, run \`robonet image push IMAGE\`, and name it under \`image\``;
  const mustBuild = named === '' || child(service, 'pull_policy')?.value === 'build';
  if (obstacle !== undefined)
    draft.findings.warn(mustBuild ? 'unsupportedBuild' : 'imageInsteadOfBuild', build.at, advice);
  const isPulled = named !== '' && /^(?:always|missing)$/.test(textOf(child(service, 'pull_policy')));
  if (obstacle !== undefined || isPulled) return void draft.take(service, 'build');
  return {
    at: build.at,
    service: name,
    image: named || localImageName(draft.project, name),
    isNamed: named !== '',
    dockerName: named || `${textOf(child(draft.project.model, 'name'))}-${name}`.toLowerCase(),
    context,
    file: posix.resolve(context, text('dockerfile')),
    variables: { BALENA_APP_NAME: textOf(child(draft.project.model, 'name')), BALENA_SERVICE_NAME: name },
    folders: new Map(contexts.filter(([, value]) => value.startsWith('/'))),
    services: new Map(contextsWith(SERVICE_PREFIX)),
    secrets: secretsOf(draft, build),
    options: {
      imageContexts: Object.fromEntries(contextsWith(IMAGE_PREFIX)),
      dockerfile: text('dockerfile_inline'),
      args: Object.fromEntries(entriesOf(draft.take(build, 'args')).map(([key, value]) => [key, textOf(value)])),
      target: text('target'),
      noCache: text('no_cache') === 'true' || draft.take(build, 'no_cache_filter') !== undefined,
      pull: text('pull') === 'true',
    },
  };
}
