/** Returns what a member is called on the screens: `server.2`, or its address if it has no id. */
export function memberLabel(member: { readonly id: number | null; readonly name: string }): string {
  return member.id === null ? member.name : `server.${member.id}`;
}
