/** The document of `/api/v1/delete-mark`. Two equal marks prove that nobody has deleted points of the database between the two requests. */

export const DELETE_MARK_PATH = '/api/v1/delete-mark'

export interface DeleteMarkDocument {
  /** Null while a repair of the database runs, or a node of the cluster has an older release. */
  readonly mark: string | null
}
