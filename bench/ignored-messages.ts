// Handlers for the master's messages that emulated agents ignore.

export const IGNORED_MESSAGES = {
  shutdown_executor: () => {},
  framework_message: () => {},
  run_task_group: () => {},
  update_framework: () => {},
  drain: () => {},
  apply_operation: () => {},
  operation_status_acknowledgement: () => {},
  shutdown: ({ message }: { readonly message?: string }): never => {
    throw new Error(`the master shut the agent down: ${message}`)
  },
}
