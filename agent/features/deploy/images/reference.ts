/** Image names, as Docker reads them. Pure. */
import { Fault } from '#core/errors/fault.ts';
import { errors } from './public/errors.ts';

const PART = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const REPOSITORY = new RegExp(`^(${PART}(?:/${PART})*)(?::(\\w[\\w.-]{0,127}))?(?:@(sha256:[0-9a-f]{64}))?$`);
const REGISTRY = /^(?:[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?|\[[0-9a-f:]+\])(?::\d{1,5})?$/;
export const DOCKER_HUB = 'docker.io';

export interface Reference {
  readonly registry: string;
  readonly repository: string;
  /** The digest if there is one, else the tag. */
  readonly target: string;
  /** The full name, such as `docker.io/library/nginx:latest`. */
  readonly name: string;
}

export function parseReference(text: string): Reference {
  const [first = '', ...rest] = text.split('/');
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  const registry = hasRegistry
    ? first.toLowerCase().replace(/^(?:index|registry-1)\.docker\.io$/, DOCKER_HUB)
    : DOCKER_HUB;
  const [, path, tag = 'latest', digest] = REPOSITORY.exec(hasRegistry ? rest.join('/') : text) ?? [];
  if (path === undefined || !REGISTRY.test(registry))
    throw new Fault(errors.invalidContainerImage, `'${text}' is not the name of an image`, {
      next: 'Write it in lower case, as in nginx:1.27 or ghcr.io/owner/app:2.',
    });
  const repository = registry === DOCKER_HUB && !path.includes('/') ? `library/${path}` : path;
  return {
    registry,
    repository,
    target: digest ?? tag,
    name: `${registry}/${repository}${digest === undefined ? `:${tag}` : `@${digest}`}`,
  };
}

/** Returns the name of the secret that holds `USER:PASSWORD` for a registry. */
export function secretOf({ registry }: Reference): string {
  return `registry.${registry.replace(/[^\w.-]/g, '-')}`.slice(0, 63);
}

/**
 * Returns the full tags that an image name can refer to, the preferred tag first. Podman puts `localhost/` before the
 * images that it builds.
 */
export function tagsFor(image: string): readonly [exact: string, local: string] {
  return [parseReference(image).name, `localhost/${image}${/:[^/]*$/.test(image) ? '' : ':latest'}`];
}

/** Returns `tag` and the `localhost/` tags that it hides, because `tagsFor` prefers `tag` to them. */
export function tagsHiddenBy(tag: string): readonly string[] {
  const spellings = [tag, tag.replace(/^docker\.io\//, ''), tag.replace(/^docker\.io\/library\//, '')];
  return [tag, ...spellings.map((each) => `localhost/${each}`)];
}

export const isOnLoopback = ({ registry }: Pick<Reference, 'registry'>): boolean =>
  /^(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?$/.test(registry);
