node: {{name}}
