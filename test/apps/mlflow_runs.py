"""What app_mlflow.py runs in MLflow's own Python."""
from mlflow import MlflowClient

from together import REQUESTS, URLS, together

clients = [MlflowClient(url, url) for url in URLS]
first = clients[0]
experiment = first.create_experiment("sweep")
shared = first.create_run(experiment).info.run_id
first.create_registered_model("model")


def train(mlflow, client, turn):
    run = mlflow.create_run(experiment, tags={"client": str(client)}).info.run_id
    mlflow.log_param(run, "depth", turn)
    mlflow.log_metric(run, "loss", 1 / (turn + 1), step=turn)
    mlflow.set_terminated(run)


def report(mlflow, client, turn):
    mlflow.log_metric(shared, f"loss-{client}", turn, step=turn)
    mlflow.set_tag(shared, f"worker-{client}", turn)
    mlflow.update_run(shared, name=f"{client}-{turn}")


def register(mlflow, client, turn):
    version = mlflow.create_model_version("model", f"models/{client}-{turn}").version
    mlflow.set_registered_model_alias("model", f"client-{client}", version)


for request in train, report, register:
    together(clients, request)
assert len(first.search_runs([experiment], "attributes.status = 'FINISHED'")) == REQUESTS
assert sorted(int(v.version) for v in first.search_model_versions()) == list(range(1, REQUESTS + 1))
