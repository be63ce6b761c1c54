# Configuration of the member dave. Paths are relative to this file. All keys: docs/configuration.md.
version: 1
name: "dave"
identity: identity.yaml
scores: scores                     # results go to scores/SESSION/
hub_limit: 100                     # the method neighbourhood lowers the scores of accounts with more counterparties
keys: keys                         # only for sessions of version 2: key shares from riskprop key import
# metrics: 127.0.0.1:9101          # Prometheus metrics of riskprop party
invitation: accepted-invitation.txt # consortium, servers, CA and log; riskprop join replaces it
data: data/MONTH/dave              # riskprop monthly writes these folders
monthly:
  exports: exports                 # has a folder for each month, such as exports/2026-11
  mapping: mapping.yaml            # how to read them
  labels: labels.csv               # the investigators' outcomes, of all months
  learn: true                      # initial scores from a model of the reports in labels.csv
  reports: hidden                  # or visible: a reported account then sends a score of 1
  # alerts: 300                    # how many open alerts the investigators can take; by default at most 100
  # experience: experience         # a folder with the latest experience file of each other bank
