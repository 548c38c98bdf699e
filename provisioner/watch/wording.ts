/** Texts of `provision --watch` that several parts use. Each continues a machine's name. */

export const ADOPTION_BEGUN = 'is being provisioned';
export const SECRET_LEFT = 'still has the secret of the key line, with which another machine could pose as yours';
