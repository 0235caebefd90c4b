/** Where a server reads how many members its ensemble should have (`declaredSize`). */
export type SizeSource =
  | { readonly kind: 'number'; readonly size: number }
  | { readonly kind: 'file'; readonly path: string }
  | { readonly kind: 'statefulSet'; readonly name: string };
