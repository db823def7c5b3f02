// Handlers for the master's orders that emulated agents have no use for.

export const UNUSED_ORDERS = {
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
