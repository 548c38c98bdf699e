import type { Deployments } from './records.ts';

/** Returns the node whose project gets the files of a removed app back. */
export const projectNodeOf = ({ folderNode, fileNode }: Deployments): string | undefined => folderNode ?? fileNode;
