FROM planc.invalid/python
COPY api.py /
CMD ["python", "/api.py"]
