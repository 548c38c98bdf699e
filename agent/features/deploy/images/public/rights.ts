/** The action that needs an admin or a permit, because a built image may hold secrets. */
export const READ_IMAGES = 'read the contents of images';
