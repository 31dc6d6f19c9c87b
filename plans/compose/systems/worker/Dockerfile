FROM planc.invalid/python
COPY worker.py /
CMD ["python", "/worker.py"]
