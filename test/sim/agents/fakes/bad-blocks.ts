/** Bad blocks in a fake volume disk. A file has one if its content begins with a mark, which its snapshots share. */
import type { Files } from './volume-archives.ts';
import type { Medium, Tree } from './volume-medium.ts';

const MARK = '\0bad block\0';
/** What is left of a file for which no other copy was found. */
export const ZEROS = '\0';

export const isBad = (content: string | undefined): boolean => content?.startsWith(MARK) === true;
export const intact = (content: string): string => (isBad(content) ? content.slice(MARK.length) : content);
export const withBadBlock = (content: string): string => MARK + intact(content);

/** Damages every file on the disk that has this content. It counts as no change. */
export function rot(medium: Medium, content: string): void {
  for (const { volumes } of medium.trees.values())
    for (const files of volumes.values())
      for (const [file, text] of files) if (text === content) (files as Map<string, string>).set(file, MARK + text);
}

/** As `./VOLUME/PATH`. Those that `parent` shares are left out. */
export function badFilesOf({ volumes }: Tree, parent?: Tree): string[] {
  return [...volumes].flatMap(([name, files]) =>
    [...files]
      .filter(([file, text]) => isBad(text) && parent?.volumes.get(name)?.get(file) !== text)
      .map(([file]) => `./${name}/${file}`),
  );
}

export function mapFiles(tree: Tree, change: (file: string, text: string, volume: string) => [string, string]): Tree {
  const changed = (name: string, files: Files): Files => new Map([...files].map((file) => change(...file, name)));
  return { ...tree, volumes: new Map([...tree.volumes].map(([name, files]) => [name, changed(name, files)])) };
}
