/** The names under which a backup keeps the changes that a failover has set aside. No restore imports them. */

/** No service's name begins with an underscore. */
const PREFIX = '_set-aside/';

export const setAsideFolderOf = ({
  service,
  snapshot,
}: {
  readonly service: string;
  readonly snapshot: string;
}): string => `${PREFIX}${service}/${snapshot}/`;

export const isSetAsideName = (name: string): boolean => name.startsWith(PREFIX);
